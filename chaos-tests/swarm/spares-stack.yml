# A service with spares and two volumes. Each container notes its version when it starts, and fails if that is "broken".
version: "3.8"

services:
  app:
    image: ${APP_IMAGE:?}
    entrypoint:
      - sh
      - -c
      - |
        echo "$$VERSION" >>/starts
        echo "$$VERSION" >>/var/lib/postgresql/data/versions && echo "$$VERSION" >>/var/run/postgresql/versions || exit 2
        [ "$$VERSION" != broken ] || exit 1
        trap 'exit 0' TERM
        while :; do sleep 1 & wait; done
    stop_signal: SIGTERM
    environment: {VERSION: "${APP_VERSION:?}"}
    volumes: ["data:/var/lib/postgresql/data", "more:/var/run/postgresql", "${APP_STARTS:?}:/starts"]
    labels: {dev.trivet.local: /starts}
    deploy:
      replicas: 3
      placement: {max_replicas_per_node: 1}
      endpoint_mode: dnsrr
      restart_policy: {delay: 1s}

volumes:
  data: {driver: trivet, driver_opts: {spares: "true"}}
  more: {driver: trivet, driver_opts: {spares: "true"}}
