# The volume driver "trivet" on every server of the swarm. How to use it: docs/how-to/deploy-swarm.md
#   TRIVET_ENDPOINTS=10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379 docker stack deploy -c deploy/driver-stack.yml trivet-driver
# A swarm service cannot open /dev/fuse, so this agent has each Docker daemon run a plain container that can ("trivet-volume-driver").
# The Docker socket gives root access to the server: if you use a registry, pin the image by digest. Do not publish ports here.
# Set TRIVET_STACK_IMAGE to your image, such as trivet:VERSION.
# The agent passes the lines marked "secure", TLS and a user, on to the driver. 'trivet swarm install --insecure' leaves them out.
version: "3.8"

services:
  agent:
    image: ${TRIVET_STACK_IMAGE:?}
    logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
    command: [volume-agent, "${TRIVET_ENDPOINTS:?}"]
    environment:  # secure
      TRIVET_CACERT: /run/secrets/ca.pem  # secure
      TRIVET_USER: ${TRIVET_STACK_DRIVER_USER:-volumes}  # secure
      TRIVET_PASSWORD_FILE: /run/secrets/password  # secure
    secrets:  # secure
      - {source: authority, target: ca.pem, mode: 0400}  # secure
      - {source: password, target: password, mode: 0400}  # secure
    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]
    deploy:
      mode: global
      restart_policy: {condition: any, delay: 2s}
      update_config: {parallelism: 1, order: stop-first, failure_action: pause, monitor: 15s}
      resources:
        limits: {memory: 96M}

secrets:  # secure
  authority: {name: "${TRIVET_STACK_AUTHORITY:-trivet-ca-1}", external: true}  # secure
  password: {name: "${TRIVET_STACK_DRIVER_PASSWORD:-trivet-volumes-1}", external: true}  # secure

networks:
  default:
    driver: overlay
    driver_opts: {com.docker.network.driver.mtu: "${TRIVET_STACK_MTU:-1500}"}
