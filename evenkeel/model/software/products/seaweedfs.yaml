title: SeaweedFS
names: [seaweedfs]
examples:
  matches: [seaweedfs]
  does_not_match: [seaweedfs-exporter]
