# The values of one region. docs/guides/kubernetes.md describes the installation.

# The region's name. It is required, and cannot change.
region: ""

# cluster: etcd, bookies, brokers and proxies. standalone: the whole region in one pod. witness: a voter for automatic failover.
# The mode cannot change.
mode: cluster

# The DNS name or IPv4 address at which clients, operators and other regions reach the Service. If it is empty, the Service's
# name inside this Kubernetes cluster is used.
publicAddress: ""

image:
  repository: meridian
  # Defaults to the chart's appVersion. A digest takes precedence over the tag.
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
# The image of etcd, the jobs and the tools pod, if it has a tag or digest. It lets `image` return to an earlier release.
toolsImage:
  # Defaults to image.repository.
  repository: ""
  tag: ""
  digest: ""
imagePullSecrets: []

# "::" listens on IPv6 and IPv4, and "0.0.0.0" on IPv4 only. Meridian 0.3.0 needs the latter on a kernel without IPv6.
bindAddress: "::"

# The prefix of every object's name, by default RELEASE-meridian. Volumes and Secrets are found by name, so keep it unchanged.
fullnameOverride: ""
clusterDomain: cluster.local

# text or json.
logFormat: text

# Seconds that a replaced pod must be ready before a rolling update stops the next one.
minReadySeconds: 10

# The region's public Service. All of its ports use TLS, which the load balancer must pass through.
service:
  type: LoadBalancer
  annotations: {}
  clusterIP: ""
  externalIPs: []
  externalTrafficPolicy: ""
  loadBalancerClass: ""
  loadBalancerIP: ""
  loadBalancerSourceRanges: []
  # With the type NodePort, these are also the node ports.
  ports:
    pulsar: 6651
    admin: 8443
    # In a cluster, broker N also has the ports firstLink + N, for other regions, and firstBrokerAdmin + N, for `meridian doctor`.
    firstLink: 6661
    firstBrokerAdmin: 8444

# Every component below also accepts these keys, which have their usual meaning in Kubernetes: env, envFrom, extraVolumes,
# extraVolumeMounts, podAnnotations, podLabels, nodeSelector, tolerations, affinity, topologySpreadConstraints, priorityClassName
# and terminationGracePeriodSeconds. A hook checks the settings with the component's variables and volumes, so the Secrets and
# ConfigMaps that they refer to must exist before the release.
#
# `settings` accepts the keys of docs/reference/configuration.md. To keep a value in a Secret, set the variable PULSAR_PREFIX_key
# in `env`. An empty storageClass selects the default class, and "-" a volume without a class. superUserRoles and observerRoles
# add to the roles of the chart; see omitDefaultRoles.

etcd:
  # 1, 3 or 5. The number cannot change.
  replicas: 3
  # Move members that run etcd 3.4 to 3.5, which new regions use. Each copies its data first. This cannot be undone.
  upgrade: false
  # Stop the bookies, brokers and proxies, and let empty members form a new cluster, into which you restore a backup.
  restore: false
  # Defaults to Meridian's image, which contains etcd. With another image, a member that lost its volume rejoins only after
  # `meridian etcd replace POD`. From etcd 3.6, set a tag that begins with the version, even with a digest.
  image:
    repository: ""
    tag: ""
    digest: ""
    pullPolicy: IfNotPresent
  # etcd's flags, without the leading dashes.
  settings:
    quota-backend-bytes: 8589934592
  storage:
    size: 16Gi
    storageClass: ""
  resources:
    requests: { cpu: 200m, memory: 512Mi }
    limits: { memory: 2Gi }
  # Use an existing etcd instead.
  external:
    # For example etcd:https://etcd-1:2379,etcd-2:2379,etcd-3:2379/us
    url: ""
    # A Secret with ca.crt, which is required for an https URL. With clientCertificate, it also has tls.crt and tls.key.
    tlsSecret: ""
    clientCertificate: true

bookie:
  # At least 3. If you lower the number, the upgrade first decommissions the last bookies.
  replicas: 4
  settings: {}
  storage:
    size: 100Gi
    storageClass: ""
  # A separate volume for the journal lowers publish latency. `enabled` cannot change.
  journal:
    enabled: false
    size: 10Gi
    storageClass: ""
  # Use the zone of each bookie's node as its rack. This creates a ClusterRole that can read nodes.
  rackFromZone: true
  # Refuse changes to the number of bookies that bypass the hooks, such as `kubectl scale`. This creates a ValidatingAdmissionPolicy.
  scaleGuard: true
  resources:
    requests: { cpu: 500m, memory: 1Gi }
    limits: { memory: 2Gi }

broker:
  replicas: 2
  settings: {}
  # For example, the cloud role for tiered storage.
  serviceAccountAnnotations: {}
  resources:
    requests: { cpu: 500m, memory: 1Gi }
    limits: { memory: 2Gi }

proxy:
  replicas: 2
  # Further flags of `meridian proxy`, such as --proxy-protocol.
  extraArgs: []
  resources:
    requests: { cpu: 250m, memory: 256Mi }
    limits: { memory: 1Gi }

standalone:
  settings: {}
  serviceAccountAnnotations: {}
  storage:
    size: 100Gi
    storageClass: ""
  resources:
    requests: { cpu: 500m, memory: 1Gi }
    limits: { memory: 2Gi }

witness:
  settings: {}
  storage:
    size: 1Gi
    storageClass: ""
  resources:
    requests: { cpu: 100m, memory: 128Mi }
    limits: { memory: 512Mi }

# The hooks, the renewal of certificates, `helm test`, and the tools pod, whose memory must hold a backup of the metadata.
jobs:
  renewalSchedule: "17 3 * * *"
  # The time limit for decommissioning bookies. Give `helm upgrade` a --timeout that is long enough too.
  decommissionTimeoutSeconds: 21600
  podAnnotations: {}
  podLabels: {}
  nodeSelector: {}
  tolerations: []
  resources:
    requests: { cpu: 50m, memory: 64Mi }
    limits: { memory: 1Gi }

# The pods of each component are spread over the values of this node label, and over nodes.
zones:
  label: topology.kubernetes.io/zone
  # DoNotSchedule enforces an even spread over zones, and requires the label on the nodes.
  whenUnsatisfiable: ScheduleAnyway

# Further DNS names and IP addresses for the generated certificates.
certificates:
  extraNames: []
  extraAddresses: []

# The trusted generations of each generated key: [1, 2] adds a new one, and [2] retires the old one. A change cannot be rolled
# back. See docs/guides/certificates.md.
keys:
  tokenKey: [1]
  ca: [1]
  internalCA: [1]
  # Replaces the tokens of admin, broker and monitor if they are older than this time, such as 2026-01-31T12:00:00Z.
  replaceTokensBefore: ""
  # Time for the kubelet to deliver a changed Secret. An upgrade waits for it after each step of a rotation.
  reloadSeconds: 120

# Omits the superuser `admin` and the observer `monitor`, unless `settings` lists them. The chart's jobs and tools then use the
# role `broker`, which is always a superuser.
omitDefaultRoles: false

# Secrets to use instead of generated ones. Replace each group as a whole. Certificates have the keys tls.crt, tls.key and
# ca.crt, as cert-manager writes them, and must be valid for both server and client authentication. In the names below, NAME is
# the prefix of the objects, and DOMAIN is NAMESPACE.svc.cluster.local.
existingSecrets:
  # Certificates for clients and other regions, valid for publicAddress and NAME.DOMAIN. A standalone or witness has no proxy.
  brokerTLS: "" # common name REGION, also valid for *.NAME-broker.DOMAIN
  proxyTLS: "" # common name proxy@REGION
  # Certificates for etcd and the bookies, from a CA that is used for nothing else. Only a cluster has them.
  insideEtcd: "" # common name etcd, valid for *.NAME-etcd.DOMAIN
  insideBookie: "" # common name bookie, valid for *.NAME-bookie.DOMAIN
  insideBroker: "" # common name broker
  insideProxy: "" # common name proxy
  # Tokens.
  trust: "" # the public keys mesh.public and region.public, and the CRLs in revoked.crl
  brokerToken: "" # broker.token, for the role broker, which region.public verifies
  admin: "" # admin.token, for the role admin, which mesh.public verifies
  monitor: "" # monitor.token, for the role monitor, which mesh.public verifies

backup:
  # A Secret for `meridian backup`, with the key backup.key and optionally backup.credentials for the object store. The brokers
  # and the tools pod get these files in /certs. Keep a copy of the key outside Kubernetes. See docs/guides/back-up-messages.md.
  secret: ""

networkPolicy:
  enabled: true
  # The peers that may connect to the public ports. An empty list allows all.
  publicFrom: []
  # The peers that may connect to the metrics ports. An empty list allows none.
  metricsFrom:
    - namespaceSelector: {}
      podSelector:
        matchLabels: { app.kubernetes.io/name: prometheus }

# The alert rules and dashboards cover every region that a Prometheus scrapes, so enable them in only one of those releases.
monitoring:
  serviceMonitor:
    enabled: false
    interval: 15s
    labels: {}
  prometheusRule:
    enabled: false
    labels: {}
  dashboards:
    enabled: false
    labels: { grafana_dashboard: "1" }
    annotations: {}

# On OpenShift, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10650
  runAsGroup: 10650
  fsGroup: 10650
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
