# A service that owns one volume and roams: it counts lines into a file and says which are on disk.
# At its start it checks that the lines there are 1 to N without a gap, and says N.
version: "3.8"
services:
  writer:
    image: ${TRIVET_STACK_IMAGE:-trivet:0.1}
    entrypoint: [/bin/busybox, sh, -c]
    # $$ is one $ for the shell. `busybox sync` returns when the file is on disk; only then the line is acknowledged.
    command:
      - |
        trap 'exit 0' TERM
        busybox touch /data/log || exit 1
        n=$$(busybox wc -l < /data/log)
        if [ "$$n" = 0 ] || busybox seq 1 "$$n" | busybox cmp -s - /data/log; then echo "found $$n whole"; else echo "found $$n lines with a gap"; exit 1; fi
        while :; do
          n=$$((n + 1))
          echo $$n >> /data/log && busybox sync /data/log && echo "synced $$n" || exit 1
          busybox sleep 0.2
        done
    volumes: ["data:/data"]
    deploy:
      replicas: 1
      restart_policy: {condition: any, delay: 1s}
      update_config: {order: stop-first}
volumes:
  data:
    driver: trivet
    name: '{{.Service.Name}}-{{.Task.Slot}}'
