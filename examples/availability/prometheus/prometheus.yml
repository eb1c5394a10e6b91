global: {scrape_interval: 2s, evaluation_interval: 1s}
rule_files: [alerts.yml]
scrape_configs:
  - job_name: example-etcd
    static_configs: # the node ports 30091 to 30093, as the lab forwards them
      - {targets: ["127.0.0.1:18091"], labels: {pod: db-0}}
      - {targets: ["127.0.0.1:18092"], labels: {pod: db-1}}
      - {targets: ["127.0.0.1:18093"], labels: {pod: db-2}}
