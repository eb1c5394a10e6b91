title: CouchDB
names: [couchdb]
ports: [5984]
data_dirs:
  couchdb: /opt/couchdb/data
examples:
  matches: [couchdb]
  does_not_match: [couchdb-exporter]
