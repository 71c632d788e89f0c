# The Prometheus of compose.services.yaml.
global: { scrape_interval: 15s, evaluation_interval: 15s }
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: cairn
    static_configs:
      - targets: ['primary:8080', 'node-1:8080', 'node-2:8080']
