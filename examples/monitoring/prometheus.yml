# All targets are reached through the API server: no other port has to be open.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - rules.yml

scrape_configs:
  - job_name: apiserver
    scheme: https
    tls_config: &ca { ca_file: ca.crt }
    authorization: &token { type: Bearer, credentials_file: token }
    static_configs:
      - targets: ["127.0.0.1:6443"]

  # Object state, with the metric names of kube-state-metrics.
  - job_name: objects
    metrics_path: /metrics/objects
    honor_labels: true
    scheme: https
    tls_config: *ca
    authorization: *token
    static_configs:
      - targets: ["127.0.0.1:6443"]

  # Nodes, and pods with the annotations prometheus.io/scrape: "true" and prometheus.io/port.
  - job_name: cluster
    tls_config: *ca
    authorization: *token
    http_sd_configs:
      - url: https://127.0.0.1:6443/metrics/targets
        refresh_interval: 15s
        tls_config: *ca
        authorization: *token
