title: Neo4j
names: [neo4j]
ports: [7687]
data_dirs:
  neo4j: /data
examples:
  matches: [neo4j]
  does_not_match: [neo4j-exporter]
