# Samba, for ../samba.yml.
FROM debian:bookworm-slim
RUN apt-get update && apt-get install -y --no-install-recommends samba samba-vfs-modules && rm -rf /var/lib/apt/lists/*
