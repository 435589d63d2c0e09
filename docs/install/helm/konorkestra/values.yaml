# For the installation steps, see docs/guides/operate/kubernetes.md.

# Build the images as described in docs/guides/operate/install.md, push them to your registry,
# and set central.image.repository and agents.image.repository.
imagePullPolicy: IfNotPresent
imagePullSecrets: []
# Set to true if the primary address of pods is IPv6.
ipv6: false
# Replaces runAsUser, runAsGroup and fsGroup, which are 1000, in the security context of every pod.
# Use { runAsNonRoot: true } if the cluster assigns these IDs, as OpenShift does. The DaemonSet needs fixed IDs.
podSecurityContext: {}

central:
  enabled: true
  # An empty tag means the chart's appVersion.
  image: { repository: konorkestra, tag: '' }
  # Use 3 for high availability. More than 1 requires nats.url and clusterKeySecret.
  replicas: 1
  nats:
    # Example: nats://nats-0.nats:4222,nats://nats-1.nats:4222,nats://nats-2.nats:4222
    # If empty, central stores the journal on its volume.
    url: ''
    user: ''
    # Name of a Secret with the key password. Without a user, the key holds a token.
    passwordSecret: ''
    # Name of a Secret whose key nats.nk holds an NKey seed.
    nkeySecret: ''
    # Name of a Secret with the key nats.creds, for operator mode.
    credsSecret: ''
    # Name of a Secret with the key ca.crt. If set, central requires TLS for NATS.
    caSecret: ''
    # Name of a Secret with a client certificate in tls.crt and tls.key.
    tlsSecret: ''
    # Set this if the servers have handshake_first.
    tlsFirst: false
  # Name of a Secret whose key cluster.key holds the output of `konor cluster-key`.
  clusterKeySecret: ''
  # Name of a Secret with tls.crt, tls.key and ca.crt. If empty, the API uses plain HTTP.
  tlsSecret: ''
  # Name of a Secret whose key receivers.yaml lists the alert receivers. Central loads a changed Secret without a restart.
  receiversSecret: ''
  # Settings of `konor up`, such as { operators: platform, keep-history: 400d }. See docs/reference/config.md.
  # A change restarts central. They are stored in a ConfigMap, so pass secrets in extraEnv.
  settings: {}
  # The HOST:PORT in join tokens. Defaults to the Service. Set it if agents join from outside the cluster.
  advertise: ''
  # Central's data directory on its volume. Defaults to /data/central. A restore creates a new one, such as /data/restored.
  dataDir: ''
  # An empty className requires a default StorageClass. `helm upgrade` cannot change either value.
  # To expand the volume, see docs/guides/operate/kubernetes.md.
  storage: { size: 10Gi, className: '' }
  service: { type: ClusterIP, annotations: {} }
  # Additional flags for `konor up`, such as --keep-history=400d or --public-url=https://konor.example.
  extraArgs: []
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  # This request suits a trial. In production, set the request and the limit to 1Gi for up to 180 groups, 2Gi for 500
  # and 3Gi for 900. See "The heap" in docs/guides/operate/sizing.md.
  resources: { requests: { cpu: 100m, memory: 256Mi } }
  podAnnotations: {}
  priorityClassName: ''
  nodeSelector: {}
  tolerations: []

# Backs up a single central with all its keys to a second volume. See docs/examples/production/kubernetes.
backup:
  # The schedule of a CronJob, or '' for no backups. Defaults to '0 3 * * *', unless the journal is on NATS.
  schedule: null
  # Each successful backup deletes this cluster's backups that are older.
  keep: 14d
  # The claim RELEASE-backups, which `helm uninstall` keeps. Choose a class that does not fail together with central's.
  # With the default schedule, className defaults to central's.
  storage: { size: 10Gi, className: '' }
  # Name of a claim to use instead.
  existingClaim: ''
  # A backup loads central's state, so it can need as much memory as central.
  resources: { requests: { cpu: 100m, memory: 256Mi } }

# A DaemonSet that runs one agent on each Kubernetes node. Applications mount its socket.
# It uses hostPath volumes, which require the Pod Security level "privileged".
# Sidecar agents do not use these values. See docs/examples/kubernetes.
agents:
  enabled: false
  image: { repository: konorkestra-agent, tag: '' }
  # Any image that has chown. The kubelet creates socketDir and dataDir as root, and the agent runs as user 1000.
  # If the cluster cannot reach Docker Hub, mirror this image to your registry.
  chownImage: busybox:1.37
  # Name of a Secret whose key token holds a join token.
  tokenSecret: ''
  # Directories on each host. Two releases must use different directories.
  socketDir: /run/konor
  dataDir: /var/lib/konor-agent
  # Additional flags for `konor agent`.
  extraArgs: []
  extraEnv: []
  resources: { requests: { cpu: 20m, memory: 96Mi } }
  podAnnotations: {}
  priorityClassName: ''
  nodeSelector: {}
  tolerations: []

# One agent with `konor kube-sync`, which gives the values of groups to existing workloads.
# See docs/guides/operate/kubernetes-workloads.md.
sync:
  # Example: [{ group: shop-prod, namespace: shop, configMap: shop-config, follow: /shop/shop-config }]
  # The chart creates a Role in each of these namespaces. Without bindings, it runs nothing.
  # Unless a binding has canary: false, that Role may also create and delete pods.
  # With follow, each edit of the ConfigMap is applied to that ConfigSet.
  bindings: []
  # Installs a MutatingAdmissionPolicy, so that deploys and Jobs get the group's values. This needs cluster rights.
  # Without it, each deploy first starts pods with the values of the original.
  # Defaults to true if a binding has follow.
  admission: null
  # Lets kube-sync delete pods, so that a StatefulSet recovers after a rollback.
  replaceStuckPods: true
  # Name of a Secret whose key token holds a join token.
  tokenSecret: ''
  # For follow: name of a Secret whose key `key` holds an API key. Whoever may edit the ConfigMap gets its rights.
  keySecret: ''
  # For follow: central's API. Defaults to the Service of this release, RELEASE.NAMESPACE.svc.
  url: ''
  # For follow: name of a Secret whose key ca.crt verifies that API. Defaults to central.tlsSecret.
  caSecret: ''
  # The name of this cluster's node in Konorkestra. Each cluster needs its own. Defaults to RELEASE-sync.
  name: ''
  image: { repository: konorkestra-agent, tag: '' }
  # Holds the node's identity and its last good revisions.
  storage: { size: 1Gi, className: '' }
  # Additional flags for `konor agent`.
  extraArgs: []
  resources: { requests: { cpu: 20m, memory: 96Mi } }
  podAnnotations: {}
  priorityClassName: ''
  nodeSelector: {}
  tolerations: []

# Jobs that apply manifests and create Secrets at each install and upgrade. See docs/guides/operate/kubernetes.md.
# They also create the Secrets of kube-sync, unless you set sync.tokenSecret and sync.keySecret.
# They declare the Group and the Namespace of a binding with follow, unless these exist.
# The token of kube-sync has the label cluster=NAME, where NAME is sync.name. Its key is in the team RELEASE-sync.
setup:
  # Defaults to true if this release has central, and kube-sync lacks one of these Secrets.
  enabled: null
  # Konorkestra resources, or YAML texts, as with --set-file 'setup.manifests[0]=shop.konor.yaml'.
  manifests: []
  # API keys, each in the key `key` of a Secret. The namespace must exist, and defaults to that of the release.
  # Example: [{ secret: ci-key, namespace: ci, name: ci, teams: [shop-ci], readOnly: false, expires: 90d }]
  keys: []
  # Join tokens, each in the key `token` of a Secret. A token needs a group, labels, or both.
  # Example: [{ secret: shop-token, namespace: shop, group: shop, ephemeral: true, uses: 1000, expires: 365d }]
  tokens: []
  # When a CronJob renews the keys and tokens. If empty, only an upgrade renews them.
  schedule: '17 * * * *'
  # Name of a Secret whose key `key` holds an operator's API key. If empty, the Jobs read the root key with pods/exec.
  keySecret: ''
  # The Jobs use central's image, priorityClassName, nodeSelector and tolerations.
  resources: { requests: { cpu: 50m, memory: 128Mi } }
  podAnnotations: {}

# Ingress rules. The chart does not restrict egress.
networkPolicy:
  enabled: true
  # Pods with the label konorkestra/agent: "true" can always reach the link and gossip ports.
  # List other sources here, such as [{ ipBlock: { cidr: 10.1.0.0/16 } }].
  agentsFrom: []
  # Sources that can reach the API and metrics. The default is every pod in this namespace.
  # Add your ingress controller and Prometheus.
  apiFrom: [{ podSelector: {} }]
