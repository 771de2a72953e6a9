# MariaDB on a Trivet volume. If its server is lost, it starts on another one, with every commit. See docs/how-to/examples.md
#   MARIADB_ROOT_PASSWORD=... docker stack deploy -c deploy/examples/mariadb.yml mariadb
version: "3.8"

services:
  db:
    image: ${MARIADB_IMAGE:-mariadb:11.4}
    logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
    environment:
      MARIADB_ROOT_PASSWORD: "${MARIADB_ROOT_PASSWORD:?set it to the password of the user root}"
    volumes: ["data:/var/lib/mysql"]
    # Published on the server that runs it. Remove the port if all clients are services: they reach it as "db" on the network below.
    ports: [{target: 3306, published: 3306, mode: host}]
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
