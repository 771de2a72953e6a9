# Adds root's password to stack.yml. The nodes then turn authentication on before they serve a client.
#   docker stack deploy -c deploy/stack.yml -c deploy/stack-tls.yml -c deploy/stack-auth.yml trivet
version: "3.8"

x-node: &node
  # The image passes this file as --root-password-file. Older images ignore it, but would reject an unknown variable.
  secrets: [{source: root-password, target: trivet-root-password, mode: 0400}]

services:
  node-1: *node
  node-2: *node
  node-3: *node

secrets:
  root-password:
    name: ${TRIVET_STACK_ROOT_PASSWORD:-trivet-root-1}
    external: true
