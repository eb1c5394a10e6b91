title: SQL Server
names: [mssql, sqlserver]
images: [mssql-server]
ports: [1433]
examples:
  matches: [mssql-server]
  does_not_match: [mssql-tools]
