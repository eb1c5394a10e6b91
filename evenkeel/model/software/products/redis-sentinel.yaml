title: Redis Sentinel
images: ['(redis|valkey)-sentinel']
keeps_data: false
control: LCM-17
examples:
  matches: ['bitnami/redis-sentinel', 'bitnami/valkey-sentinel']
  does_not_match: [redis]
