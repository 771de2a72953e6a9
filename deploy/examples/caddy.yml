# Caddy on every server, with one HTTPS certificate on a shared volume. See docs/how-to/address.md
#   SITE_NAME=blog.example.com SITE_NETWORK=blog_default-overlay SITE_UPSTREAM=wordpress:80 docker stack deploy -c deploy/examples/caddy.yml caddy
version: "3.8"

services:
  proxy:
    image: ${CADDY_IMAGE:-caddy:2}
    logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
    environment:
      SITE_NAME: "${SITE_NAME:?set it to the name of the site}"
      SITE_UPSTREAM: "${SITE_UPSTREAM:?set it to the service and its port, such as wordpress:80}"
      SITE_CA: "${SITE_CA:-https://acme-v02.api.letsencrypt.org/directory}"
    configs: [{source: caddyfile, target: /etc/caddy/Caddyfile}]
    volumes:
      - data:/data
      - {type: tmpfs, target: /config}
    # The host mode keeps the client's address, and no request is sent on to a server that is down.
    ports:
      - {target: 80, published: 80, mode: host}
      - {target: 443, published: 443, mode: host}
    networks: [site]
    deploy:
      mode: global
      endpoint_mode: dnsrr
      restart_policy: {condition: any, delay: 1s}
      resources:
        limits: {memory: 128M}

configs:
  # Swarm cannot change a config. After an edit, rename this key here and above.
  caddyfile:
    file: ./caddy/Caddyfile

volumes:
  data:
    driver: trivet
    # The instances lock, and exchange challenges and certificates, through these files.
    driver_opts: {sharing: strict, durability: close}

networks:
  site:
    name: "${SITE_NETWORK:?set it to the overlay network of the service}"
    external: true
