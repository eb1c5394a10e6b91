title: NSQ
names: [nsq, nsqd]
data_dirs:
  nsqd: /data
control: LCM-16
examples:
  matches: ['nsqio/nsq', nsqd]
  does_not_match: [nsqadmin, nsqlookupd]
