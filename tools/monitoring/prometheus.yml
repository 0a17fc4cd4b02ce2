# A Prometheus configuration for a Meridian cluster. Adjust the targets and the two paths.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: meridian
    scheme: https
    tls_config:
      ca_file: /etc/prometheus/meridian-ca.crt
    basic_auth:
      username: prometheus
      password_file: /etc/prometheus/meridian-password
    static_configs:
      - targets: [db1.example.com:8433, db2.example.com:8433, db3.example.com:8433]
