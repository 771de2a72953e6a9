# Trivet's three nodes, one on each of three servers. How to use it: docs/how-to/deploy-swarm.md
# Create the secrets that the end of this file names, as that page shows. Then:
#   TRIVET_STACK_HOST_1=10.0.0.1 TRIVET_STACK_HOST_2=10.0.0.2 TRIVET_STACK_HOST_3=10.0.0.3 docker stack deploy -c deploy/stack.yml trivet
# Label the servers trivet=1, 2 and 3: a node's data is local, so the node is pinned to its server. There are three services, not one
# with three replicas, because each node has its own name and disk.
# Ports are published in host mode, bypassing the routing mesh, so containers, servers and mounts all use the same addresses.
# Swarm configs and secrets are immutable: a new one needs a new name, and all services that use it restart at once.
# Set TRIVET_STACK_IMAGE to your image, such as trivet:VERSION.
# TRIVET_STACK_DATA_1 to _3 name directories on data disks instead of the volumes: docs/how-to/deploy-swarm.md
# The lines marked "secure" give the nodes TLS and root's password. 'trivet swarm install --insecure' leaves them out.
version: "3.8"

x-node: &node
  image: ${TRIVET_STACK_IMAGE:?}
  logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
  ports:
    - {target: 2379, published: 2379, mode: host}  # clients
    - {target: 2380, published: 2380, mode: host}  # Raft
    - {target: 2381, published: 2381, mode: host}  # peers: read barriers, blob and file data
    - {target: 9000, published: "${TRIVET_STACK_S3_PORT:-9000}", mode: host}  # S3
  command: [serve, "@/etc/trivet/node.options"]
  configs: [{source: node, target: /etc/trivet/node.options}]
  secrets:
    - {source: cluster, target: trivet-secret, mode: 0400}
    - {source: authority, target: ca.pem, mode: 0400}  # secure
    - {source: certificate, target: node.pem, mode: 0400}  # secure
    - {source: key, target: node.key, mode: 0400}  # secure
    # The image passes this file as --root-password-file. The image of 0.6.0 ignores it, but would reject an unknown variable.
    - {source: root-password, target: trivet-root-password, mode: 0400}  # secure: root
  healthcheck:
    # A healthy node closes the connection when the client does, with or without TLS. A hung node lets the check time out.
    test: ["CMD", "/bin/busybox", "nc", "127.0.0.1", "2379"]
    interval: 15s
    # Swarm kills an unhealthy node, so these limits must hold on an overloaded server. The first success ends the start period.
    # A new node has that success while it waits for its cluster, and then closes the port until it has started. That gap uses up retries.
    timeout: 20s
    retries: 10
    start_period: 600s
  # Time to transfer leadership and close the database.
  stop_grace_period: 30s
  networks: [nodes]

x-deploy: &deploy
  replicas: 1
  endpoint_mode: dnsrr
  restart_policy: {condition: any, delay: 2s}
  # Only one process may use a data directory, so the old one stops first. A node that fails to start pauses the update.
  update_config: {parallelism: 1, order: stop-first, failure_action: pause, monitor: 30s}
  rollback_config: {order: stop-first}
  resources:
    # The image derives the JVM's sizes from this limit, which must be at least 512M: docs/reference/sizing.md
    limits:
      memory: ${TRIVET_STACK_NODE_MEMORY:-640M}
    reservations: {memory: 512M}

x-environment: &environment
  TRIVET_SERVE_CERT: /run/secrets/node.pem  # secure
  TRIVET_SERVE_KEY: /run/secrets/node.key  # secure
  TRIVET_SERVE_PEER_CERT: /run/secrets/node.pem  # secure
  TRIVET_SERVE_PEER_KEY: /run/secrets/node.key  # secure
  TRIVET_SERVE_PEER_CA: /run/secrets/ca.pem  # secure
  # If a marked line is missing, the nodes start only with this variable.
  # TRIVET_STACK_INSECURE: "true"
  # Set here because node.options, being a config, cannot change. Remove it to deploy an image that has no S3.
  TRIVET_SERVE_S3: "0.0.0.0:9000"
  # How long key history is kept, such as 24h; by default for ever.
  TRIVET_STACK_KEY_HISTORY: "${TRIVET_STACK_KEY_HISTORY:-0}"
  TRIVET_INITIAL: "n1=${TRIVET_STACK_HOST_1:?}:2380/${TRIVET_STACK_HOST_1:?}:2381/${TRIVET_STACK_HOST_1:?}:2379,n2=${TRIVET_STACK_HOST_2:?}:2380/${TRIVET_STACK_HOST_2:?}:2381/${TRIVET_STACK_HOST_2:?}:2379,n3=${TRIVET_STACK_HOST_3:?}:2380/${TRIVET_STACK_HOST_3:?}:2381/${TRIVET_STACK_HOST_3:?}:2379"

services:
  node-1:
    <<: *node
    environment: {<<: *environment, TRIVET_NAME: n1, TRIVET_HOST: "${TRIVET_STACK_HOST_1:?}"}
    volumes: ["${TRIVET_STACK_DATA_1:-data-1}:/var/lib/trivet"]
    deploy: {<<: *deploy, placement: {max_replicas_per_node: 1, constraints: ["node.labels.trivet == 1"]}}
  node-2:
    <<: *node
    environment: {<<: *environment, TRIVET_NAME: n2, TRIVET_HOST: "${TRIVET_STACK_HOST_2:?}"}
    volumes: ["${TRIVET_STACK_DATA_2:-data-2}:/var/lib/trivet"]
    deploy: {<<: *deploy, placement: {max_replicas_per_node: 1, constraints: ["node.labels.trivet == 2"]}}
  node-3:
    <<: *node
    environment: {<<: *environment, TRIVET_NAME: n3, TRIVET_HOST: "${TRIVET_STACK_HOST_3:?}"}
    volumes: ["${TRIVET_STACK_DATA_3:-data-3}:/var/lib/trivet"]
    deploy: {<<: *deploy, placement: {max_replicas_per_node: 1, constraints: ["node.labels.trivet == 3"]}}

configs:
  node:
    name: ${TRIVET_STACK_CONFIG:-trivet-node-1}
    file: ./node.options
    template_driver: golang

secrets:
  cluster: {name: "${TRIVET_STACK_SECRET:-trivet-secret-1}", external: true}
  authority: {name: "${TRIVET_STACK_AUTHORITY:-trivet-ca-1}", external: true}  # secure
  certificate: {name: "${TRIVET_STACK_CERTIFICATE:-trivet-cert-1}", external: true}  # secure
  key: {name: "${TRIVET_STACK_KEY:-trivet-key-1}", external: true}  # secure
  root-password: {name: "${TRIVET_STACK_ROOT_PASSWORD:-trivet-root-1}", external: true}  # secure: root

networks:
  nodes:
    driver: overlay
    driver_opts: {com.docker.network.driver.mtu: "${TRIVET_STACK_MTU:-1500}"}

volumes:
  data-1: {}
  data-2: {}
  data-3: {}
