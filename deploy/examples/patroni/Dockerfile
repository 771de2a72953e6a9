# PostgreSQL with Patroni, for ../patroni.yml.
FROM postgres:17
RUN apt-get update && apt-get install -y --no-install-recommends patroni python3-etcd && rm -rf /var/lib/apt/lists/*
