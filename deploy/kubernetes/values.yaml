# The image that was built from deploy/Dockerfile. Changing it upgrades one pod after the other.
image: registry.example/cairn:0.2.0

# An existing Secret with these keys:
#   database-url                         postgres://USER:PASSWORD@HOST/DATABASE
#   admin-password                       the first password of the user admin
#   join-secret                          32 or more random characters, with which nodes join; nodes get no other key
#   primaries-secret                     with a bucket: 32 or more random characters. Keep a copy, since a restore needs the same ones
#   access-key-id, secret-access-key     for buckets, unless the service account has a role
secret: cairn

# Where files lie: s3://BUCKET/PREFIX, with ?endpoint=URL for another service than Amazon's. Empty: on the volume of the only primary.
bucket: ''

# Where daily backups go: a bucket in the same form, or `volume` for the volume below. They begin after `cairn recovery create`.
# Without `bucket`, the primary's volume holds the registry's keys, and the database is useless without them. Only a backup has both.
backup: ''

# The claim RELEASE-backups, which outlives the release, or a claim of your own. Several primaries need one that is ReadWriteMany.
backupVolume: { gibibytes: 50, storageClass: '', existingClaim: '' }

# A file for `cairn apply`, which the primary applies when it starts: --set-file configuration=registry.yaml, or its contents here.
# A change restarts the primaries. Give them the secrets that it refers to with `primary.settings` or `primary.extraVolumes`.
configuration:

# Labels for every object of the release and for its pods.
commonLabels: {}

# Replaces the primaries with one idle pod that has their settings and the first volume. Nodes go on. Use it for the commands that need
# a stopped primary: `cairn backup restore`, `cairn rescue` and `cairn downgrade`.
maintenance: false

primary:
  # One is active, and the others stand by. More than one need a bucket.
  replicas: 1
  # Where clients outside the cluster reach it, such as https://registry.example. The Ingress and the Gateway use its host.
  url: ''
  # Nodes outside the cluster come through `url`, if that is https, so they need no LoadBalancer. With one, they use port 9080 of this
  # Service directly, once CAIRN_FLEET_URL among the settings names its address.
  serviceType: ClusterIP
  serviceAnnotations: {}
  serviceLabels: {}
  # With a bucket, the volume holds a cache and the newest part of the log, and need not be persistent.
  # Helm alone cannot enlarge it. An upgrade with more gibibytes stops, and prints the commands that must come first.
  volume: { persistent: true, gibibytes: 20, storageClass: '' }
  # Measured with a small registry: 10m and 160 MiB when idle; 60m and at most 220 MiB under the load of test/platforms/kubernetes/load.ts.
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 2Gi }
  # Variables, as `cairn config` lists them. A value is a text, or a reference such as { secretKeyRef: { name: mail, key: url } }.
  # An S3 service at a private address needs CAIRN_STORAGE_ALLOW, and an Ingress controller CAIRN_TRUSTED_PROXIES.
  settings: {}
  # Further fields of the pods, such as nodeSelector, tolerations, imagePullSecrets, or a serviceAccountName with a cloud's role.
  pod: {}
  podAnnotations: {}
  podLabels: {}
  # Files for settings such as CAIRN_UPSTREAM_CA, CAIRN_TLS_CERT and CAIRN_FORMATS, written as in a pod:
  #   extraVolumes: [{ name: authority, configMap: { name: authority } }]
  #   extraVolumeMounts: [{ name: authority, mountPath: /etc/authority }]
  extraVolumes: []
  extraVolumeMounts: []

# Each primary starts a worker in its own pod for background work. With a bucket, further workers can take most of that work over.
# They have the settings, pod fields and extra volumes of `primary`. What you name here is merged into those.
workers:
  replicas: 0
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 2Gi }
  settings: {}
  pod: {}

# These mean the same as for `primary`.
nodes:
  # A StatefulSet has a number of replicas. A DaemonSet has a node on each machine, whose volume is never persistent.
  kind: StatefulSet
  replicas: 2
  url: ''
  serviceType: ClusterIP
  serviceAnnotations: {}
  serviceLabels: {}
  volume: { persistent: true, gibibytes: 20, storageClass: '' }
  # Measured likewise: 5m when idle, 35m under load, and at most 160 MiB. Catching up with a large registry takes up to 480 MB.
  resources:
    requests: { cpu: 50m, memory: 192Mi }
    limits: { memory: 1Gi }
  settings: {}
  pod: {}
  podAnnotations: {}
  podLabels: {}
  extraVolumes: []
  extraVolumeMounts: []

# Makes the nodes a DaemonSet, from which the container runtime of each machine pulls images.
# `cairn repo mirror REGISTRY...` tells Cairn which registries it may fetch from.
# This is the only part of the chart that the pod security levels "restricted" and "baseline" refuse: the namespace must be "privileged".
mirror:
  enabled: false
  # false: whenever Cairn does not deliver an image, the runtime pulls it from its own registry. That includes every image that Cairn
  #   refuses, so blocks, the minimum age and quarantine do NOT keep an image out of the cluster.
  # true: the runtime asks only Cairn. A refused image does not run, and nothing is pulled while the machine's node is down. Every
  #   registry in `registries`, or every registry at all if that is empty, needs a mirror in Cairn.
  strict: false
  # The host port, on 127.0.0.1. The pod network must support that, as those with the plugin portmap do.
  port: 8081
  # Names of the registries, as in the names of images. Empty: all of them, which CRI-O and containerd before 1.7 cannot do.
  # Cairn's own RELEASE-node.NAMESPACE.svc:8080 and RELEASE-primary.NAMESPACE.svc:8080 are always included. The hosts of `primary.url`
  # and `nodes.url` can be named here, too.
  registries: []
  # A second DaemonSet, which runs as root, keeps the configuration of this runtime on each machine, and removes it when it ends:
  #   containerd    in /etc/containerd/certs.d, which its config_path must name
  #   k3s           in the same folder of k3s
  #   cri-o         in /etc/containers/registries.conf.d; reload CRI-O afterwards
  # Empty: copy the files from the ConfigMap RELEASE-mirror to the machines yourself.
  configure: ''

# An Ingress for each `url` above. Let the controller pass large bodies, without buffering them.
ingress:
  enabled: false
  className: ''
  annotations: {}
  # The Secret with the certificate for the hosts.
  tlsSecret: ''

# An HTTPRoute for each `url` above, attached to these Gateways, such as [{ name: public, namespace: gateways }].
gateways: []

# The lists hold peers of a NetworkPolicy, such as [{ ipBlock: { cidr: 192.0.2.0/24 } }].
networkPolicy:
  enabled: true
  # Who may use the registry. Empty: everybody.
  clients: []
  # Nodes outside this release, which may reach the primaries' port 9080. Those that come through `primary.url` count as clients.
  otherNodes: []
  # What nodes may reach besides DNS, the primaries and each other, such as a collector of traces.
  nodesReach: []
