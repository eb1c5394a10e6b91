title: Beanstalkd
names: [beanstalkd]
examples:
  matches: [beanstalkd]
  does_not_match: [beanstalkd-exporter]
