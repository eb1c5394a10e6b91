title: Oracle Database
images: ['oracle-(xe|free)']
ports: [1521]
examples:
  matches: ['gvenzl/oracle-xe', 'gvenzl/oracle-free']
  does_not_match: [oraclelinux]
