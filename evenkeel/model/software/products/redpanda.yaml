title: Redpanda
names: [redpanda]
elections:
  - name: redpanda
    timeout_setting: raft_election_timeout_ms
    timeout_factors:
      - {default: 3}
    sharded: true
    example: {timeout_s: 3}
examples:
  matches: ['redpandadata/redpanda']
  does_not_match: ['redpandadata/redpanda-operator']
