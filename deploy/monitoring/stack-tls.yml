# Lets Prometheus scrape nodes that use TLS, as they do after `trivet swarm install`.
#   docker stack deploy -c deploy/monitoring/stack.yml -c deploy/monitoring/stack-tls.yml trivet-monitoring
version: "3.8"

services:
  prometheus:
    environment:
      NODE_SCHEME: https
      SSL_CERT_FILE: /run/secrets/ca.pem
    secrets: [{source: authority, target: ca.pem}]

secrets:
  authority:
    name: ${TRIVET_STACK_AUTHORITY:-trivet-ca-1}
    external: true
