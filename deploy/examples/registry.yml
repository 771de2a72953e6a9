# A Docker registry that keeps its images in Trivet's S3. Each of the three servers reaches it as 127.0.0.1:5000. See docs/how-to/examples.md
#   trivet bucket create registry
#   export $(trivet access-key create --bucket registry) TRIVET_STACK_HOST_1=10.0.0.1 TRIVET_STACK_HOST_2=10.0.0.2 TRIVET_STACK_HOST_3=10.0.0.3
#   docker stack deploy -c deploy/examples/registry.yml registry
#   docker tag app 127.0.0.1:5000/app && docker push 127.0.0.1:5000/app
# A registry takes one S3 address, so each uses the node on its own server and does not depend on another server.
version: "3.8"

x-registry: &registry
  image: ${REGISTRY_IMAGE:-registry:2}
  logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
  secrets: [{source: authority, target: ca.pem}]
  networks: [host]

x-deploy: &deploy
  replicas: 1
  labels: {dev.trivet.local: "true"}  # No alert that it cannot move: each server has its own.
  restart_policy: {condition: any, delay: 1s}
  resources:
    limits: {memory: 256M}

x-environment: &environment
  # It has no login and no TLS. Docker allows that on loopback.
  REGISTRY_HTTP_ADDR: 127.0.0.1:5000
  REGISTRY_STORAGE: s3
  REGISTRY_STORAGE_S3_BUCKET: registry
  REGISTRY_STORAGE_S3_REGION: us-east-1
  REGISTRY_STORAGE_S3_ACCESSKEY: "${AWS_ACCESS_KEY_ID:?}"
  REGISTRY_STORAGE_S3_SECRETKEY: "${AWS_SECRET_ACCESS_KEY:?}"
  # Docker does not trust the cluster's CA, so downloads pass through the registry.
  REGISTRY_STORAGE_REDIRECT_DISABLE: "true"
  SSL_CERT_FILE: /run/secrets/ca.pem
  AWS_EC2_METADATA_DISABLED: "true"

services:
  registry-1:
    <<: *registry
    environment: {<<: *environment, REGISTRY_STORAGE_S3_REGIONENDPOINT: "https://${TRIVET_STACK_HOST_1:?}:9000"}
    deploy: {<<: *deploy, placement: {constraints: ["node.labels.trivet == 1"]}}
  registry-2:
    <<: *registry
    environment: {<<: *environment, REGISTRY_STORAGE_S3_REGIONENDPOINT: "https://${TRIVET_STACK_HOST_2:?}:9000"}
    deploy: {<<: *deploy, placement: {constraints: ["node.labels.trivet == 2"]}}
  registry-3:
    <<: *registry
    environment: {<<: *environment, REGISTRY_STORAGE_S3_REGIONENDPOINT: "https://${TRIVET_STACK_HOST_3:?}:9000"}
    deploy: {<<: *deploy, placement: {constraints: ["node.labels.trivet == 3"]}}

secrets:
  authority:
    name: ${TRIVET_STACK_AUTHORITY:-trivet-ca-1}
    external: true

networks:
  host: {external: true}
