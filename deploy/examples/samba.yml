# A file server for Windows and macOS on a Trivet volume. If its server is lost, swarm starts it on another one. See docs/how-to/examples.md
#   docker build -t samba:4 deploy/examples/samba        # on every server
#   docker secret create samba-users-1 users.txt         # a line of NAME:PASSWORD for each user
#   docker stack deploy -c deploy/examples/samba.yml samba
version: "3.8"

services:
  smbd:
    image: ${SAMBA_IMAGE:-samba:4}
    logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
    command: [sh, /etc/samba/start]
    hostname: files
    configs:
      - {source: settings, target: /etc/samba/smb.conf}
      - {source: start, target: /etc/samba/start}
    secrets: [{source: users, target: users, mode: 0400}]
    volumes: ["files:/srv/samba"]
    # Published on the server that runs it.
    ports: [{target: 445, published: 445, mode: host}]
    deploy:
      # Samba keeps its clients' locks and leases in the container, so a second replica would not see them.
      replicas: 1
      endpoint_mode: dnsrr
      restart_policy: {condition: any, delay: 1s}
      update_config: {order: stop-first}
      rollback_config: {order: stop-first}
      resources:
        limits: {memory: 512M}

networks:
  default:
    driver: overlay
    driver_opts: {com.docker.network.driver.mtu: "${TRIVET_STACK_MTU:-1500}"}

configs:
  settings:
    file: ./samba/smb.conf
  start:
    file: ./samba/start

secrets:
  users:
    name: ${SAMBA_USERS:-samba-users-1}
    external: true

volumes:
  files:
    driver: trivet
    # Desktop programs rarely ask for a flush, so make each file durable when it is closed.
    driver_opts: {durability: close}
