# Publishes port 5432 of postgres.yml on ALL addresses of the database's server. Close public ones first: docs/how-to/deploy-swarm.md#firewall
#   docker stack deploy -c deploy/examples/postgres.yml -c deploy/examples/postgres-port.yml postgres
version: "3.8"

services:
  db:
    ports: [{target: 5432, published: 5432, mode: host}]
