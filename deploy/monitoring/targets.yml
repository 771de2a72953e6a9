# What Prometheus scrapes. Swarm fills in the hosts from the environment in stack.yml.
- labels: {job: trivet, __scheme__: '{{env "NODE_SCHEME"}}'}
  targets:
    - '{{env "HOST_1"}}:2379'
    - '{{env "HOST_2"}}:2379'
    - '{{env "HOST_3"}}:2379'
# These are down, without an alert, unless the driver is deployed with driver-metrics.yml.
- labels: {job: trivet-driver}
  targets:
    - '{{env "HOST_1"}}:2382'
    - '{{env "HOST_2"}}:2382'
    - '{{env "HOST_3"}}:2382'
