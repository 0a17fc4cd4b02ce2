# docs/operations/kubernetes.md walks through an installation.

image:
  # Where you pushed the image of tools/container/Containerfile (required).
  repository: ""
  # The default is the chart's appVersion.
  tag: ""
  # Names of Secrets with the registry's credentials.
  pullSecrets: []

# A Secret with tls.crt, tls.key and ca.crt, for clients and between nodes (required). Any server
# certificate of that CA counts as a node, so the CA must belong to this database alone.
tlsSecret: ""

# A Secret whose key "password" is the password of the superuser postgres (required).
passwordSecret: ""

# A Secret to mount at /etc/meridian/files, such as a store key or credentials for backups.
filesSecret: ""

# The node id of each pod, in the order of the pods. Nodes 1, 2 and 3 create the cluster, and all
# others join it. An id belongs to one volume forever.
nodes: [1, 2, 3]

storage:
  size: 100Gi
  # The default is the cluster's default class. Its volumeBindingMode must be WaitForFirstConsumer.
  className: ""

# A node derives its cache and its SQL memory from the memory limit.
resources:
  requests: {cpu: 1, memory: 4Gi}
  limits: {memory: 4Gi}

# The source of the clock's error bound: chrony (the host's chronyd, through a DaemonSet) or kernel.
clock: chrony

# The labels of a Kubernetes node that name its region and its zone.
regionLabel: topology.kubernetes.io/region
zoneLabel: topology.kubernetes.io/zone
# Pods stay pending unless they can spread over this many zones.
minZones: 3
nodeSelector: {}
tolerations: []

stop:
  # How long a pod that is deleted keeps running while a majority depends on it.
  waitSeconds: 3600
  # How long open transactions then get to finish.
  drainSeconds: 30

# Host rules for clients on the network, in the syntax of pg_hba.conf.
hostRules:
  - hostssl all all all scram-sha-256

# Further flags of meridiand, such as --history=24h.
flags: []

clusterDomain: cluster.local
