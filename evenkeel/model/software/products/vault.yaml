title: Vault
names: [vault, openbao]
images: [vault-enterprise]
elections:
  - name: vault  # a follower waits for up to twice the multiplier
    enabled_by: '(?i)raft'
    timeout_setting: performance_multiplier
    timeout_factors:
      - {default: 10, pattern: '(?:raft|performance)_multiplier\W{1,6}(\d+)', unit: 2}
    example: {settings: [storage raft, performance_multiplier = 1], timeout_s: 2}
examples:
  matches: ['hashicorp/vault', 'hashicorp/vault-enterprise', 'openbao/openbao']
  does_not_match: ['hashicorp/vault-k8s', vaultwarden, vault-web]
