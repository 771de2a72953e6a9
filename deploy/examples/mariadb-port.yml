# Publishes port 3306 of mariadb.yml on ALL addresses of the database's server. Close public ones first: docs/how-to/deploy-swarm.md#firewall
#   docker stack deploy -c deploy/examples/mariadb.yml -c deploy/examples/mariadb-port.yml mariadb
version: "3.8"

services:
  db:
    ports: [{target: 3306, published: 3306, mode: host}]
