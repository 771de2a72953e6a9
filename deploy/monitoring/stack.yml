# Prometheus and Grafana for a cluster that was deployed with ../stack.yml. How to use it: docs/how-to/monitor.md
#   docker secret create trivet-grafana-1 FILE_WITH_A_PASSWORD
#   TRIVET_STACK_HOST_1=10.0.0.1 TRIVET_STACK_HOST_2=10.0.0.2 TRIVET_STACK_HOST_3=10.0.0.3 docker stack deploy -c deploy/monitoring/stack.yml trivet-monitoring
# Label one server trivet-monitoring=true. The data is on its local disk, so that it can be read while Trivet is down.
# Prometheus has no login, so its port is not published.
# Swarm configs are immutable: after editing a file here, set TRIVET_STACK_MONITORING_VERSION to a new value.
version: "3.8"

x-deploy: &deploy
  replicas: 1
  labels: {dev.trivet.local: "true"}  # No alert that it cannot move: it stays on its server.
  placement: {constraints: ["node.labels.trivet-monitoring == true"]}
  update_config: {order: stop-first}
  resources:
    limits: {memory: 384M}

services:
  prometheus:
    image: ${TRIVET_STACK_PROMETHEUS_IMAGE:-prom/prometheus:v3.5.0}
    logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=15d
      - --storage.tsdb.retention.size=1GB
    environment:
      NODE_SCHEME: http
      HOST_1: ${TRIVET_STACK_HOST_1:?}
      HOST_2: ${TRIVET_STACK_HOST_2:?}
      HOST_3: ${TRIVET_STACK_HOST_3:?}
    configs:
      - {source: prometheus, target: /etc/prometheus/prometheus.yml}
      - {source: targets, target: /etc/prometheus/targets.yml}
      - {source: alerts, target: /etc/prometheus/alerts.yml}
    volumes: ["prometheus:/prometheus"]
    networks: [monitoring]
    deploy: *deploy

  grafana:
    image: ${TRIVET_STACK_GRAFANA_IMAGE:-grafana/grafana:12.1.0}
    logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
    ports:
      - {target: 3000, published: 3000, mode: host}
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/password
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/trivet.json
      GF_ANALYTICS_REPORTING_ENABLED: "false"
    secrets: [{source: grafana, target: password}]
    configs:
      - {source: datasource, target: /etc/grafana/provisioning/datasources/trivet.yml}
      - {source: dashboards, target: /etc/grafana/provisioning/dashboards/trivet.yml}
      - {source: dashboard, target: /etc/grafana/dashboards/trivet.json}
    volumes: ["grafana:/var/lib/grafana"]
    networks: [monitoring]
    deploy: *deploy

configs:
  prometheus:
    name: trivet-prometheus-${TRIVET_STACK_MONITORING_VERSION:-1}
    file: ./prometheus.yml
  targets:
    name: trivet-targets-${TRIVET_STACK_MONITORING_VERSION:-1}
    file: ./targets.yml
    template_driver: golang
  alerts:
    name: trivet-alerts-${TRIVET_STACK_MONITORING_VERSION:-1}
    file: ./alerts.yml
  datasource:
    name: trivet-datasource-${TRIVET_STACK_MONITORING_VERSION:-1}
    file: ./grafana-datasource.yml
  dashboards:
    name: trivet-dashboards-${TRIVET_STACK_MONITORING_VERSION:-1}
    file: ./grafana-dashboards.yml
  dashboard:
    name: trivet-dashboard-${TRIVET_STACK_MONITORING_VERSION:-1}
    file: ./dashboard.json

secrets:
  grafana:
    name: ${TRIVET_STACK_GRAFANA_PASSWORD:-trivet-grafana-1}
    external: true

networks:
  monitoring:
    driver: overlay
    driver_opts: {com.docker.network.driver.mtu: "${TRIVET_STACK_MTU:-1500}"}

volumes:
  prometheus: {}
  grafana: {}
