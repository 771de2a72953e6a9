# Three nginx replicas on three servers, serving one shared volume. Each accepts uploads. See docs/how-to/examples.md
#   WEB_PASSWORD=... docker stack deploy -c deploy/examples/web.yml web
#   curl -u upload -T index.html http://10.0.0.1:8080/ && curl http://10.0.0.2:8080/
version: "3.8"

services:
  nginx:
    image: ${WEB_IMAGE:-nginx:1.28}
    logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
    # A new volume belongs to root, and nginx's workers run as "nginx". $$ passes one $ to the shell.
    command:
      - sh
      - -ec
      - |
        case $$WEB_PASSWORD in *:*) echo "WEB_PASSWORD must not contain a colon" >&2; exit 1 ;; esac
        printf 'upload:{PLAIN}%s\n' "$$WEB_PASSWORD" >/etc/nginx/users
        install -d -o nginx /srv/web/public /srv/web/uploading
        exec nginx -g 'daemon off;'
    environment:
      WEB_PASSWORD: "${WEB_PASSWORD:?set it to the password of the user upload}"
    configs: [{source: site, target: /etc/nginx/conf.d/default.conf}]
    volumes: ["files:/srv/web"]
    ports: [{target: 80, published: 8080, mode: host}]
    deploy:
      replicas: 3
      endpoint_mode: dnsrr
      placement: {max_replicas_per_node: 1}
      restart_policy: {condition: any, delay: 1s}
      resources:
        limits: {memory: 128M}

configs:
  site:
    file: ./web/site.conf

volumes:
  files:
    driver: trivet
    # nginx does not call fsync, so an upload is safe on return only with this durability.
    driver_opts: {sharing: delegated, durability: close}

networks:
  default:
    driver: overlay
    driver_opts: {com.docker.network.driver.mtu: "${TRIVET_STACK_MTU:-1500}"}
