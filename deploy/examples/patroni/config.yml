# Patroni's settings for both servers. Names, addresses and passwords come from the environment in ../patroni.yml.
scope: example

etcd3:
  protocol: https
  cacert: /run/secrets/ca.pem
  username: patroni

# Not published: it has no login, and can restart the database.
restapi:
  listen: 0.0.0.0:8008

bootstrap:
  dcs:
    # The replica takes over when the primary's lease expires. 20 s is the shortest that Patroni allows.
    ttl: 20
    loop_wait: 2
    retry_timeout: 9
    # A commit waits for the replica while there is one, so a failover loses no commit.
    synchronous_mode: true
    postgresql:
      use_pg_rewind: true
  initdb: [{encoding: UTF8}, data-checksums]

postgresql:
  listen: 0.0.0.0:5432
  data_dir: /var/lib/postgresql/data/pgdata
  pgpass: /tmp/pgpass
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator}
  pg_hba:
    - local all all trust
    - host all all all scram-sha-256
    - host replication replicator all scram-sha-256
