# Only for a parent chart that has this one as a dependency, with `condition: flotilla.enabled`.
enabled: true

image:
  # Required. Build deploy/Dockerfile, and push it to a registry that your nodes reach.
  repository: ""
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Changing it also needs `flotilla member add` or `remove`: `helm get notes` has the steps.
replicas: 3

# 16 hex digits. Empty: derived from the namespace and the name, so that a second
# installation fits the volumes that the first one left.
clusterId: ""

maxmemory: 1gb
# Empty: the server's default, with which a full cache refuses writes. s3-fifo evicts keys instead.
maxmemoryPolicy: ""

sentinel:
  # The name of the master that clients of Sentinel ask for.
  name: flotilla

# Any other setting that `flotilla settings` lists, such as `raft.heartbeat_interval: 50ms`.
settings: {}

# Both fit a maxmemory of 1gb; docs/operate/memory.md has the formulas.
# There is no CPU limit, because a throttled leader delays every client.
resources:
  requests:
    cpu: 500m
    memory: 3Gi
  limits:
    memory: 3Gi
storage:
  size: 8Gi
  # Empty: the default class.
  className: ""

# Without an existingSecret, the chart generates one and keeps it across upgrades. Tools that
# only render the chart (`helm template`, Argo CD) would generate a new one each time: give them both.
passwords:
  # Has the key `password`, and maybe `password_write` and `password_read`. Each may have several
  # passwords, with a line `or` between them. Servers use a changed secret without a restart.
  existingSecret: ""
  # Which of the two optional keys it has. One that is not listed has one password, which is read at the start.
  existingKeys: []
tls:
  # Has ca.crt, tls.crt and tls.key. The certificate is for server and client use, and names
  # *.NAME-peers.NAMESPACE.svc.CLUSTERDOMAIN, localhost, 127.0.0.1 and what clients connect to.
  existingSecret: ""
  # With false, passwords and data of clients cross the network in plain text.
  clients: true

# `required` leaves a pod pending rather than break the rule; `preferred` doesn't.
spread:
  # At most one server on each node.
  nodes: required
  # The same number of servers in each zone, give or take one.
  zones: preferred

# How long a server may take to read its data before it is restarted.
startupSeconds: 900

# Pods start without their server, so that `kubectl exec` can run `flotilla restore` on their volumes.
maintenance: false

# An upgrade is refused while a pod is not ready, unless this is the number of its revision, which the
# refusal names. So a value that stays behind forces no later upgrade.
forceRevision: 0

clusterDomain: cluster.local
podAnnotations:
  prometheus.io/scrape: "true"
  prometheus.io/port: "9121"
nodeSelector: {}
tolerations: []
