# docs/guide/kubernetes.md in the Skein sources explains these values. An upgrade cannot change those marked "fixed".

# cluster, group or single. Fixed.
mode: cluster

cluster:
  # An upgrade or rollback to another number moves the slots.
  shards: 3
  # The number of replicas of each primary.
  replicas: 1
  # A resize fails after this long without progress. It must be longer than a full sync.
  resizeStallSeconds: 240

group:
  # The name that Sentinel clients ask for. Fixed.
  name: mymaster
  # The number of pods. Fixed.
  size: 3

image:
  # No image is published yet. Use the name under which you pushed yours.
  repository: skein
  # The default is the chart's appVersion.
  tag: ""
  # Such as sha256:0123... It takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []
# global.storageClass is ignored, because an existing release cannot change its class. Use persistence.storageClass.
global:
  # The registry for a repository that names none.
  imageRegistry: ""
  # Names of Secrets, or objects with a `name`. They are added to imagePullSecrets.
  imagePullSecrets: []

auth:
  # With false, clients need no password.
  enabled: true
  # The default user's password. If it is empty, the release keeps its password or generates one.
  password: ""
  # A second valid password, for use while clients switch from one to the other.
  additionalPassword: ""
  # A Secret with the key `password` and optionally `additional-password`, in place of the two values above.
  existingSecret: ""
  # The key of existingSecret that has the password.
  existingSecretPasswordKey: password
  # A Secret with the keys `node-password`, `cluster-secret`, `metrics-user` and `metrics-password`, in place of the generated one.
  internalSecret: ""
# `helm template` and Argo CD cannot read the Secrets that the chart has generated before, so it refuses to generate any for them.
# Set this for a preview, or if you apply only one rendering. Applying a second one locks restarted pods out.
allowRandomSecrets: false

tls:
  # Encrypts client connections, replication, the cluster bus and the metrics port. Fixed.
  enabled: false
  # A Secret with tls.crt, tls.key and ca.crt. Without it, the chart generates a CA and a certificate for ten years.
  existingSecret: ""
  # With true, clients must present a certificate.
  authClients: false
  # More DNS names and IP addresses for the generated certificate, for clients outside Kubernetes. Only the installation reads them.
  extraNames: []

# Directives, with their values as in a configuration file. A list repeats the directive, and null removes it.
# A cluster or group also has the settings in files/production-*.conf. Directives with passwords are stored in a Secret.
config:
  maxmemory: 1gb
  appendonly: "yes"
  redis-compat-version: "7.4"
# A Secret whose keys are further configuration files named *.conf, for example with ACL users.
configSecret: ""
# More environment variables for the servers, as in a container's `env`. Except in passwords, `config` can refer to one as $(NAME).
extraEnv: []
# More volumes and containers for the servers' pods, as in a pod's spec. The volume with the server's files is named `data`.
extraVolumes: []
initContainers: []
sidecars: []
# More mounts for the server's container.
extraVolumeMounts: []

# Fixed.
persistence:
  # With false, a pod's files are deleted with the pod. A cluster or group is then a cache, which heals by itself
  # after a loss of pods, and gives up the keys that no surviving pod has.
  enabled: true
  size: 8Gi
  # The default is the Kubernetes cluster's default class.
  storageClass: ""

# maxmemory may be 70 % of the memory. Keep it at half if values grow, with repl-diskless-load swapdb, or while any pod runs 0.4.0.
resources:
  requests: {cpu: 250m, memory: 2Gi}
  limits: {memory: 2Gi}
# The resources of the resize and backup jobs.
jobResources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 1Gi}

# The client Service, which lists only ready pods.
service:
  # With mode single, LoadBalancer and NodePort serve clients outside Kubernetes.
  type: ClusterIP
  # The networks that may use a LoadBalancer, such as 192.0.2.0/24. The default is all.
  loadBalancerSourceRanges: []
  # Cluster, which is the default, or Local, which keeps the clients' addresses for a network policy.
  externalTrafficPolicy: ""
  # The port on the workers. With 0, Kubernetes chooses one.
  nodePort: 0
  annotations: {}

# For a group: the Service <name>-primary, which leads through HAProxy to the primary, for clients without Sentinel support.
primaryService:
  enabled: false
  image:
    # Without global.imageRegistry, this name stands for docker.io/library/haproxy.
    repository: haproxy
    tag: "3.0"
    digest: ""
    pullPolicy: IfNotPresent
  replicas: 2
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}
  podAnnotations: {}
  # These values are as in `service`. LoadBalancer and NodePort serve clients outside Kubernetes.
  type: ClusterIP
  loadBalancerSourceRanges: []
  externalTrafficPolicy: ""
  nodePort: 0
  annotations: {}

networkPolicy:
  enabled: false
  # The NetworkPolicy peers that may reach the client ports and the metrics port. The default is every pod in the namespace.
  clients: [{podSelector: {}}]
  metrics: [{podSelector: {}}]

# These two need the Prometheus Operator. Set the labels that your Prometheus selects.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
alerts:
  enabled: false
  labels: {}

backup:
  enabled: false
  # An existing PersistentVolumeClaim.
  claimName: ""
  schedule: "0 3 * * *"
  # The number of backups to keep.
  keep: 7
  timeoutSeconds: 21600

# With `required`, a pod stays pending if it would spread the pods unevenly over the workers.
spread: preferred
# More constraints for the servers' pods, which are also the default labelSelector. One for kubernetes.io/hostname replaces `spread`.
topologySpreadConstraints: []
# The default prefers the zone that has the fewest pods of this release.
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}
# For the pods of the resize and backup jobs, for example to keep a sidecar out of them.
jobAnnotations: {}
jobLabels: {}
# For all objects and pods, except for volume claims.
commonLabels: {}
# For all objects, except for pods and volume claims.
commonAnnotations: {}
# The pods need no permissions, and mount no token. The resize job does not use an account that the chart creates, because it can run earlier.
serviceAccount:
  create: false
  # The default is the StatefulSet's name with `create`, and otherwise the namespace's default account.
  name: ""
  annotations: {}
# A primary may use four fifths of this time to hand over to a replica, and then saves.
terminationGracePeriodSeconds: 300
# On OpenShift, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

clusterDomain: cluster.local
# How long cluster DNS and your clients together cache an address. With TLS or primaryService, a new pod stays unready for this long. 0 turns that off.
dnsCacheSeconds: 30
# The name of the StatefulSet, and the prefix of all other names. Do not change it, because that creates new, empty pods.
fullnameOverride: ""
# Replaces "skein" in the default name, <release>-skein. Do not change it either.
nameOverride: ""

# This value is only for scripts/generate-manifest.sh. It omits everything that needs Helm.
plainManifest: false
