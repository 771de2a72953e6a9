# How to use the chart: docs/how-to/deploy-kubernetes.md

# Built from the repository's Dockerfile.
image: trivet:0.8.0
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# Generate the Secrets even if the chart cannot read the cluster, as under `helm template`. Apply such output only once.
generateSecretsOffline: false

nodes:
  # Set one of `servers` and `storageClass`.
  # The Kubernetes nodes that store the data, in a directory below `path`. Trivet's node k runs on the k-th, so keep the order.
  servers: []
  path: /var/lib/trivet
  # A class of local disks.
  storageClass: ""
  # What each node claims. It does not limit a directory of `servers`, and cannot be changed later.
  size: 100Gi
  # The free space that a node leaves on its disk, such as 5% or 2g. The default with `servers` is 20%, because kubelet
  # evicts pods below 15%. With `storageClass` it is 256m.
  diskReserve: ""
  # 0 means the number of `servers`, or else 3. Nodes after the third join as storage members.
  replicas: 0
  # The nodes that you have drained and removed, such as [trivet-3]. The chart refuses to stop any other.
  removed: []
  # Allow an upgrade that restarts nodes while one is not ready. The cluster may pause.
  updateWhileDegraded: false
  # The JVM's sizes follow the memory limit, which must be at least 512Mi. A CPU limit would delay elections.
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 640Mi}
  priorityClassName: system-cluster-critical
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}
  # How long the history of keys is kept; 0 for ever. Empty: 24h in a new release, and unchanged in an upgrade.
  keyHistory: ""
  # Further options of `trivet serve`.
  extraArgs: []

# Use a cluster that runs elsewhere, and start no nodes. Needs auth.existingSecret, and tls.existingSecret unless `tls` is false.
external:
  endpoints: []
  tls: true

tls:
  # A Secret with ca.crt, tls.crt and tls.key; for an external cluster, only ca.crt. By default the chart generates one.
  existingSecret: ""
  # Further names and addresses for the generated certificate.
  extraNames: []
  extraAddresses: []

auth:
  # A Secret with cluster-secret, root-password and driver-password. By default the chart generates one.
  # An external cluster needs only driver-password, and root-password for backups.
  existingSecret: ""
  driverUser: kubernetes
  # Allow an upgrade that changes driverUser. First stop the pods that use volumes, and give the volumes to the new user.
  changeDriverUser: false

driver:
  enabled: true
  name: csi.trivet.dev
  # Kubelet's --root-dir, not a link to it. On MicroK8s: /var/snap/microk8s/common/var/lib/kubelet
  kubeletDir: /var/lib/kubelet
  # Replace the pods of a lost server. One pod opts out with the annotation trivet.dev/failover: "false".
  failover: true
  # The memory that the keeper requests for itself and the driver. The default is 256Mi, or in an upgrade the current request.
  reservedMemory: ""
  # The memory limit must be at least 384Mi. An update runs two drivers, and Kubernetes preempts pods to fit the second one's requests.
  resources:
    requests: {cpu: 50m, memory: "0"}
    limits: {memory: 384Mi}
  nodeSelector: {}
  tolerations: [{operator: Exists}]
  podAnnotations: {}

# An idle pod in which to run commands as root. An external cluster gets none.
cli:
  enabled: true
  # Give it the repository and the keys of `backup`, to list and restore backups.
  backups: false
  resources:
    requests: {cpu: 20m, memory: "0"}
    limits: {memory: 512Mi}

# The standard CSI sidecars.
sidecars:
  # Provision and expand volumes with the sidecars instead of Trivet's controller.
  provisioning: false
  # Serve VolumeSnapshots. Needs their CRDs and the snapshot controller.
  snapshots: false
  # The Kubernetes project's image registry, or your mirror of it. Required with either of the above.
  registry: ""
  images:
    provisioner: sig-storage/csi-provisioner:v5.2.0
    resizer: sig-storage/csi-resizer:v1.13.2
    snapshotter: sig-storage/csi-snapshotter:v8.2.0
  resources:
    requests: {cpu: 10m, memory: 32Mi}
    limits: {memory: 128Mi}

storageClass:
  create: true
  # A second class, NAME-delegated, adds `sharing: delegated` for ReadWriteMany claims.
  name: trivet
  default: false
  # To change these two later, first delete both StorageClasses. Existing volumes stay as they are.
  reclaimPolicy: Delete
  # For example {durability: close, snapshots: "hourly=24,daily=7"}
  parameters: {}

services:
  # The console, and the API for clients.
  console: {type: ClusterIP, annotations: {}}
  s3: {type: ClusterIP, annotations: {}}

backup:
  enabled: false
  schedule: "17 */6 * * *"
  # Set one of `repo`, as s3://BUCKET/PREFIX, and `existingClaim`, which must not be a Trivet volume.
  repo: ""
  endpoint: ""
  region: us-east-1
  existingClaim: ""
  # A Secret with repo-key, which encrypts the backups; for S3 also access-key-id and secret-access-key.
  existingSecret: ""
  # How often a backup is followed by a check of the whole repository, or never.
  verifyEvery: 7d
  keep: {last: 4, daily: 7, weekly: 4}
  resources:
    requests: {memory: 128Mi}
    limits: {memory: 256Mi}

# Needs the Prometheus operator.
serviceMonitor:
  enabled: false
  labels: {}
