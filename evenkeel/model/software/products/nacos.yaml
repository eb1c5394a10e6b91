title: Nacos
names: [nacos]
images: [nacos-server]
data_dirs:
  nacos-server: /home/nacos/data
needs_majority: true
control: ACC-11
examples:
  matches: ['nacos/nacos-server', nacos]
  does_not_match: ['nacos/nacos-peer-finder-plugin']
