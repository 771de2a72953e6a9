# Publishes port 5433 of patroni.yml on ALL addresses of the database's server. Close public ones first: docs/how-to/deploy-swarm.md#firewall
#   docker stack deploy -c deploy/examples/patroni.yml -c deploy/examples/patroni-port.yml patroni
version: "3.8"

services:
  db-1:
    ports: [{target: 5432, published: 5433, mode: host}]
  db-2:
    ports: [{target: 5432, published: 5433, mode: host}]
