# docs/how-to/kubernetes.md explains these values.

image:
  # Build the image from the Containerfile, and push it to a registry that the cluster can reach.
  repository: localhost/writ
  tag: "" # default: the chart's appVersion
  digest: "" # sha256:...; it takes precedence over the tag
  pullPolicy: IfNotPresent
  pullSecrets: [] # names

# An installation must state this value, which has no default.
# true: a new cluster is closed from its first start, with TLS, logins, access control and the user
# administrator (docs/how-to/production.md). The chart generates the certificates unless
# tls.secretName is set, and makes hourly backups.
# false: every pod, and whoever reaches the Service, can use the cluster without a login.
# production: true

# The name of the StatefulSet, and the prefix of the other objects. By default it is derived from the release's name.
fullnameOverride: ""
# For all objects and pods, but not for the volume claims, whose template cannot change.
commonLabels: {}

# Change it with helm upgrade, which moves the replicas off the nodes that are removed.
replicas: 3
# The first pods vote. The cluster then spreads the votes over the zones.
initialVoters: 3
# on and standby form a cluster once, and off never. restore forms one whenever all volumes are empty,
# and keeps clients out until a backup is restored. A change restarts no pod.
formCluster: "on"
clusterDomain: cluster.local

# A Secret with the keys cluster-secret and admin-token, for production also administrator-password, and
# for backups also backup-passphrase, without which they lack the secrets of webhooks, links and pseudonyms.
# By default the chart generates one. Set this if the chart is rendered without access to the cluster,
# as by Argo CD or helm template.
existingSecret: ""

# Any setting of docs/reference/configuration.md, such as "governance: optional".
settings: {}

persistence:
  size: 20Gi
  storageClass: "" # default: the cluster's; "-": none, for volumes that you create

# The store for tiered storage: a bucket or a shared volume. Put tier-cache and the like under settings.
tier:
  bucket: "" # s3://BUCKET/PREFIX
  endpoint: "" # of a store other than Amazon S3
  region: ""
  addressing: "" # path or virtual
  encryption: "" # AES256, aws:kms, or a KMS key
  # Its keys, unless you use webIdentity. The first can be rotated without a restart.
  credentialsSecret: "" # a Secret whose key "credentials" is an AWS shared credentials file
  environmentSecret: "" # a Secret with AWS_ACCESS_KEY_ID and so on
  credentialsCommand: "" # prints keys like AWS's credential_process; its program must be in the pod
  # Instead of a bucket: a ReadWriteMany claim, which is mounted at /tier.
  existingClaim: ""

# The nodes and the backup job exchange a token of their service account for this role's credentials,
# unless they have keys.
webIdentity:
  roleArn: ""
  audience: sts.amazonaws.com
  endpoint: "" # of an STS other than Amazon's

# A node keeps its memory within three quarters of limits.memory. The setting memory-limit chooses
# another total.
resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 2Gi}

# required: at most one pod on each Kubernetes node. preferred: for a cluster with too few nodes.
antiAffinity: required
# For the nodes' pods. A podAntiAffinity in it replaces antiAffinity.
affinity: {}

rack:
  # podLabel: Kubernetes 1.35 and later copy the node's zone to the pod.
  # node: an init container reads the node's label, for which the chart creates a ClusterRole.
  # auto: podLabel where it is available, otherwise node. none: no racks.
  source: auto
  label: topology.kubernetes.io/zone

tls:
  # A Secret with tls.crt and tls.key. It adds a Kafka listener on port 9093 and HTTPS for the admin API.
  secretName: ""
  caKey: ca.crt # the key of the authority that the jobs trust; "": the system's authorities
  options: "" # for the listener, such as login=scram-sha-512
  plaintext: false # true: also keep port 9092, and HTTP for the admin API

# The Service for the admin API and for bootstrapping. Kafka clients outside Kubernetes need `external`.
service:
  type: ClusterIP # or LoadBalancer or NodePort
  annotations: {}
  loadBalancerSourceRanges: []

# A Kafka listener for clients outside Kubernetes, with one Service for each pod.
external:
  enabled: false
  type: LoadBalancer # or NodePort
  options: tls=on login=scram-sha-512
  # Clients reach a pod at POD.DOMAIN on `port`, or on its node port ...
  domain: ""
  port: 9094
  firstNodePort: 30094 # of the first pod; the others follow
  # ... or at its entry in this list of HOST:PORT.
  addresses: []
  annotations: {}
  loadBalancerSourceRanges: []

# Both need the Prometheus Operator.
metrics:
  serviceMonitor: false
  rules: false
  labels: {} # by which your Prometheus selects them
  interval: 15s
  tokenSecret: "" # with metrics-login, a Secret whose key "token" has a viewer's token

backup:
  enabled: false # production=true implies it
  schedule: "17 * * * *"
  timeoutSeconds: 86400 # no backup starts while an earlier one is running or pending
  location: "" # s3://BUCKET/PREFIX, or a directory below /backup; default: /backup/writ
  existingClaim: "" # mounted at /backup; default: a claim like those of the nodes
  environmentSecret: "" # a Secret with AWS_ACCESS_KEY_ID and so on
  # For a bucket, like the values of the same names under tier.
  addressing: ""
  encryption: ""
  credentialsCommand: ""
  arguments: []

# In a pair of a primary and a standby, set this at both. A job applies it as the Link "site".
otherSite:
  servers: [] # URLs of the other site's admin API
  ca: "" # its authority, in PEM; default: the system's authorities
  tokenSecret: "" # a Secret whose key "token" has a token with the role standby

# Documents that a job applies after each installation and upgrade, unless the site is a standby.
contracts:
  files: {} # file name: contents
  existingConfigMap: ""
  arguments: [] # for writ apply

jobs:
  timeoutSeconds: 1800 # for applying contracts and for removing nodes
  resources:
    requests: {cpu: 100m, memory: 128Mi}
  podAnnotations: {}
  podLabels: {} # such as sidecar.istio.io/inject: "false"

# true: the pods run no node, so that writ recover can work on their volumes.
maintenance: false

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}

serviceAccountAnnotations: {}
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""

# For the nodes' pods. The variables and mounts are those of the container writ.
extraContainers: []
extraInitContainers: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
