# Adds certificates to stack.yml; all ports then require TLS. How to create them: docs/how-to/deploy-stack-files.md
#   docker stack deploy -c deploy/stack.yml -c deploy/stack-tls.yml trivet
version: "3.8"

x-node: &node
  environment:
    TRIVET_SERVE_CERT: /run/secrets/node.pem
    TRIVET_SERVE_KEY: /run/secrets/node.key
    TRIVET_SERVE_PEER_CERT: /run/secrets/node.pem
    TRIVET_SERVE_PEER_KEY: /run/secrets/node.key
    TRIVET_SERVE_PEER_CA: /run/secrets/ca.pem
  secrets:
    - {source: authority, target: ca.pem, mode: 0400}
    - {source: certificate, target: node.pem, mode: 0400}
    - {source: key, target: node.key, mode: 0400}

services:
  node-1: *node
  node-2: *node
  node-3: *node

secrets:
  authority:
    name: ${TRIVET_STACK_AUTHORITY:-trivet-ca-1}
    external: true
  certificate:
    name: ${TRIVET_STACK_CERTIFICATE:-trivet-cert-1}
    external: true
  key:
    name: ${TRIVET_STACK_KEY:-trivet-key-1}
    external: true
