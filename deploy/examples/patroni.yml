# Two PostgreSQL servers under Patroni, which elects the primary through Trivet's etcd API. See docs/how-to/examples.md
#   docker build -t patroni:17 deploy/examples/patroni        # on the servers labelled trivet=1 and trivet=2
#   trivet user add "patroni:$PATRONI_ETCD3_PASSWORD" && trivet role add patroni && trivet user grant-role patroni patroni
#   trivet role grant patroni readwrite key --prefix /service/
#   export TRIVET_ENDPOINTS=10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379 PATRONI_ETCD3_PASSWORD POSTGRES_PASSWORD=... REPLICATION_PASSWORD=...
#   docker stack deploy -c deploy/examples/patroni.yml patroni
#   psql 'host=10.0.0.1,10.0.0.2 port=5433 user=postgres target_session_attrs=read-write'
# PostgreSQL replicates the data itself here, so each server keeps its copy on a local volume.
version: "3.8"

x-db: &db
  image: ${PATRONI_IMAGE:-patroni:17}
  logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
  entrypoint: [patroni, /etc/patroni.yml]
  user: postgres
  configs: [{source: patroni, target: /etc/patroni.yml}]
  secrets: [{source: authority, target: ca.pem}]
  volumes: ["data:/var/lib/postgresql/data"]
  ports: [{target: 5432, published: 5433, mode: host}]
  networks: [clients]
  stop_signal: SIGTERM
  stop_grace_period: 30s

x-deploy: &deploy
  replicas: 1
  labels: {dev.trivet.local: "true"}  # No alert that it cannot move: Patroni fails over by itself.
  endpoint_mode: dnsrr
  restart_policy: {condition: any, delay: 1s}
  update_config: {order: stop-first}
  resources:
    limits: {memory: 512M}

x-environment: &environment
  PATRONI_ETCD3_HOSTS: "${TRIVET_ENDPOINTS:?}"
  PATRONI_ETCD3_PASSWORD: "${PATRONI_ETCD3_PASSWORD:?set it to the password of the Trivet user patroni}"
  PATRONI_SUPERUSER_PASSWORD: "${POSTGRES_PASSWORD:?set it to the password of the user postgres}"
  PATRONI_REPLICATION_PASSWORD: "${REPLICATION_PASSWORD:?set it to a password for replication}"

services:
  db-1:
    <<: *db
    environment:
      <<: *environment
      PATRONI_NAME: db-1
      PATRONI_POSTGRESQL_CONNECT_ADDRESS: db-1:5432
      PATRONI_RESTAPI_CONNECT_ADDRESS: db-1:8008
    deploy: {<<: *deploy, placement: {constraints: ["node.labels.trivet == 1"]}}
  db-2:
    <<: *db
    environment:
      <<: *environment
      PATRONI_NAME: db-2
      PATRONI_POSTGRESQL_CONNECT_ADDRESS: db-2:5432
      PATRONI_RESTAPI_CONNECT_ADDRESS: db-2:8008
    deploy: {<<: *deploy, placement: {constraints: ["node.labels.trivet == 2"]}}

configs:
  patroni:
    file: ./patroni/config.yml

secrets:
  authority:
    name: ${TRIVET_STACK_AUTHORITY:-trivet-ca-1}
    external: true

networks:
  clients:
    driver: overlay
    attachable: true
    driver_opts: {com.docker.network.driver.mtu: "${TRIVET_STACK_MTU:-1500}"}

volumes:
  data: {}
