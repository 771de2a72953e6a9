# Backs up the cluster to S3 every six hours, and prunes old backups. How to use it: docs/reference/backups.md
#   trivet user add backup --new-password-file backup.password && trivet user grant-role backup root
#   docker secret create trivet-backup-password-1 backup.password
#   docker secret create trivet-backup-key-1 backup.key
#   printf %s "$AWS_SECRET_ACCESS_KEY" | docker secret create trivet-backup-s3-1 -
#   export TRIVET_ENDPOINTS=10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379 AWS_ACCESS_KEY_ID=...
#   export TRIVET_REPO=s3://backups/production TRIVET_REPO_ENDPOINT=https://s3.example.com
#   docker stack deploy -c deploy/examples/backup.yml trivet-backup
# For a cluster without TLS, remove TRIVET_CACERT and the secret "authority".
# Set TRIVET_STACK_IMAGE to your image, such as trivet:VERSION.
version: "3.8"

services:
  backup:
    image: ${TRIVET_STACK_IMAGE:?}
    logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
    command: [backup, create, --every, 6h, --keep-last, "4", --keep-daily, "7", --keep-weekly, "4"]
    environment:
      TRIVET_ENDPOINTS: "${TRIVET_ENDPOINTS:?}"
      TRIVET_CACERT: /run/secrets/ca.pem
      # A failed backup is retried only after five minutes, so wait out an election or a busy moment.
      TRIVET_TIMEOUT: "60"
      TRIVET_USER: backup
      TRIVET_PASSWORD_FILE: /run/secrets/password
      TRIVET_REPO: "${TRIVET_REPO:?}"
      TRIVET_REPO_ENDPOINT: "${TRIVET_REPO_ENDPOINT:?}"
      TRIVET_REPO_KEY_FILE: /run/secrets/repo-key
      TRIVET_REGION: "${TRIVET_REGION:-us-east-1}"
      AWS_ACCESS_KEY_ID: "${AWS_ACCESS_KEY_ID:?}"
      TRIVET_SECRET_KEY_FILE: /run/secrets/s3-key
    secrets:
      - {source: authority, target: ca.pem, mode: 0400}
      - {source: password, target: password, mode: 0400}
      - {source: repo-key, target: repo-key, mode: 0400}
      - {source: s3-key, target: s3-key, mode: 0400}
    deploy:
      replicas: 1
      endpoint_mode: dnsrr
      # Each start makes a backup.
      restart_policy: {condition: any, delay: 60s}
      resources:
        limits: {memory: 256M}

secrets:
  authority:
    name: ${TRIVET_STACK_AUTHORITY:-trivet-ca-1}
    external: true
  password:
    name: trivet-backup-password-1
    external: true
  repo-key:
    name: trivet-backup-key-1
    external: true
  s3-key:
    name: trivet-backup-s3-1
    external: true

networks:
  default:
    driver: overlay
    driver_opts: {com.docker.network.driver.mtu: "${TRIVET_STACK_MTU:-1500}"}
