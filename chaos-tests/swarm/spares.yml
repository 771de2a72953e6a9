# Gives a database of deploy/examples the spares that it had in version 0.5.0.
version: "3.8"
services:
  db:
    deploy:
      replicas: 3
      placement: {max_replicas_per_node: 1, constraints: [node.role == manager]}
volumes:
  data: {driver: trivet, driver_opts: {spares: "true"}}
