title: Solr
names: [solr]
ports: [8983]
single_copy_shards: true
examples:
  matches: [solr]
  does_not_match: ['apache/solr-operator']
