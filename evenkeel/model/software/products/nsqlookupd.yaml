title: nsqlookupd
names: [nsqlookupd]
keeps_data: false
control: LCM-16
examples:
  matches: [nsqlookupd]
  does_not_match: [nsqd]
