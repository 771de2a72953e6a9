global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yml]

# Alerts are shown on the dashboard. To be notified, add your Alertmanager:
# alerting:
#   alertmanagers: [{static_configs: [{targets: ["alertmanager:9093"]}]}]

scrape_configs:
  - job_name: trivet
    file_sd_configs: [{files: [targets.yml]}]
    # For nodes with TLS, deploy with stack-tls.yml.
