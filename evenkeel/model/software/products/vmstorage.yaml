title: VictoriaMetrics storage
names: [vmstorage]
single_copy_shards: true
examples:
  matches: ['victoriametrics/vmstorage']
  does_not_match: ['victoriametrics/vmselect']
