# The volume driver "trivet" on every server of the swarm. How to use it: docs/how-to/deploy-stack-files.md
#   TRIVET_ENDPOINTS=10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379 docker stack deploy -c deploy/driver-stack.yml trivet-driver
# A swarm service cannot open /dev/fuse, so this agent has each Docker daemon run a plain container that can ("trivet-volume-driver").
# The Docker socket gives root access to the server: if you use a registry, pin the image by digest. Do not publish ports here.
# Set TRIVET_STACK_IMAGE to your image, such as trivet:VERSION. The default is the tag of the first releases.
version: "3.8"

services:
  agent:
    image: ${TRIVET_STACK_IMAGE:-trivet:0.1}
    logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
    command: [volume-agent, "${TRIVET_ENDPOINTS:?}"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]
    deploy:
      mode: global
      restart_policy: {condition: any, delay: 2s}
      update_config: {parallelism: 1, order: stop-first, failure_action: pause, monitor: 15s}
      resources:
        limits: {memory: 96M}

networks:
  default:
    driver: overlay
    driver_opts: {com.docker.network.driver.mtu: "${TRIVET_STACK_MTU:-1500}"}
