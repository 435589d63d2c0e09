# docs/guides/operate/kubernetes.md says how to get from here to a first rollout.

# The images are those that docs/guides/operate/install.md builds: name them as your registry has them.
imagePullPolicy: IfNotPresent
imagePullSecrets: []
# Set it where pods have IPv6 addresses first.
ipv6: false

central:
  enabled: true
  # The tag is the version of the chart, unless given.
  image: { repository: konorkestra, tag: '' }
  # More than one needs nats.url and clusterKeySecret.
  replicas: 1
  nats:
    # As in nats://nats-0.nats:4222,nats://nats-1.nats:4222,nats://nats-2.nats:4222. Empty: the journal is on the volume.
    url: ''
    # A Secret with the key nats.creds.
    credsSecret: ''
    # A Secret with the key ca.crt; with it only TLS is spoken.
    caSecret: ''
  # A Secret with the key cluster.key, as `konor cluster-key` prints it.
  clusterKeySecret: ''
  # A Secret with tls.crt, tls.key and ca.crt. Without one, the API is plain HTTP inside the cluster.
  tlsSecret: ''
  # HOST:PORT that tokens carry. Empty: the Service. Set it when agents outside the cluster join.
  advertise: ''
  # Central's data directory on its volume. Empty: /data/central. A restore creates a new one, such as /data/restored.
  dataDir: ''
  # An empty className needs a default StorageClass. Neither can be changed by `helm upgrade` alone: see the guide.
  storage: { size: 10Gi, className: '' }
  service: { type: ClusterIP, annotations: {} }
  # More for `konor up`, as in --keep-history=400d or --public-url=https://konor.example.
  extraArgs: []
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  resources: { requests: { cpu: 100m, memory: 256Mi } }
  podAnnotations: {}
  priorityClassName: ''
  nodeSelector: {}
  tolerations: []

# One agent on each machine, whose socket programs mount. It needs hostPath, which only Pod Security "privileged" allows.
# An agent beside a program needs nothing of this: see docs/examples/kubernetes.
agents:
  enabled: false
  image: { repository: konorkestra-agent, tag: '' }
  # Any image with chown: the kubelet makes the two folders for root, and the agent is not root.
  # A cluster without access to Docker Hub needs it in its own registry.
  chownImage: busybox:1.37
  # A Secret with the key token.
  tokenSecret: ''
  # On each machine. Two releases need different ones.
  socketDir: /run/konor
  dataDir: /var/lib/konor-agent
  # More for `konor agent`.
  extraArgs: []
  extraEnv: []
  resources: { requests: { cpu: 20m, memory: 96Mi } }
  podAnnotations: {}
  priorityClassName: ''
  nodeSelector: {}
  tolerations: []

# Rules for what comes in. What goes out is not limited.
networkPolicy:
  enabled: true
  # Who reaches link and gossip besides pods with the label konorkestra/agent: "true", as in [{ ipBlock: { cidr: 10.1.0.0/16 } }].
  agentsFrom: []
  # Who reaches the API and metrics. The default is every pod of this namespace: add your ingress and Prometheus.
  apiFrom: [{ podSelector: {} }]
