# The example of version 0.4.0 for PostgreSQL, which must keep working.
version: "3.8"

services:
  db:
    image: ${POSTGRES_IMAGE:-postgres:17}
    logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
    environment:
      POSTGRES_PASSWORD: "${POSTGRES_PASSWORD:?set it to the password of the user postgres}"
      PGDATA: /var/lib/postgresql/data/pgdata
    volumes: ["data:/var/lib/postgresql/data"]
    # Published on the server that runs it. Remove the port if all clients are services: they reach it as "db" on the network below.
    ports: [{target: 5432, published: 5432, mode: host}]
    networks: [clients]
    stop_grace_period: 30s
    deploy:
      replicas: 1
      endpoint_mode: dnsrr
      # The delay also applies after a lost server; the default is 5 s.
      restart_policy: {condition: any, delay: 1s}
      # The volume has one mount at a time, so the old container stops first.
      update_config: {order: stop-first}
      rollback_config: {order: stop-first}
      resources:
        limits: {memory: 512M}

  # Optional: an idle container on every server. In a failover, the new server then has the image and is on the network already.
  # Docker can otherwise wait 12 s for the lost server while it joins the network.
  keep-network:
    image: ${POSTGRES_IMAGE:-postgres:17}
    logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
    entrypoint: [sleep, "2147483647"]
    user: "65534"
    stop_signal: SIGKILL
    volumes: [{type: tmpfs, target: /var/lib/postgresql/data}]  # instead of the image's anonymous volume
    networks: [clients]
    deploy: {mode: global, endpoint_mode: dnsrr}

networks:
  clients:
    driver: overlay
    attachable: true
    driver_opts: {com.docker.network.driver.mtu: "${TRIVET_STACK_MTU:-1500}"}

volumes:
  data: {driver: trivet}
