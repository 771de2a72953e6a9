# PostgreSQL on a Trivet volume. If its server is lost, it starts on another one, with every commit. See docs/how-to/examples.md
#   POSTGRES_PASSWORD=... docker stack deploy -c deploy/examples/postgres-private.yml postgres
version: "3.8"

services:
  db:
    image: ${POSTGRES_IMAGE:-postgres:17}
    logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
    environment:
      POSTGRES_PASSWORD: "${POSTGRES_PASSWORD:?set it to the password of the user postgres}"
      PGDATA: /var/lib/postgresql/data/pgdata
    volumes: ["data:/var/lib/postgresql/data"]
    # Clients join this network and connect to "db". postgres.yml is the same stack with a published port.
    networks: [clients]
    stop_grace_period: 30s
    deploy:
      replicas: 1
      endpoint_mode: dnsrr
      restart_policy: {condition: any, delay: 1s}
      # The volume has one mount at a time, so the old container stops first.
      update_config: {order: stop-first}
      rollback_config: {order: stop-first}
      resources:
        limits: {memory: 512M}

networks:
  clients:
    driver: overlay
    attachable: true
    driver_opts: {com.docker.network.driver.mtu: "${TRIVET_STACK_MTU:-1500}"}

volumes:
  data: {driver: trivet}
