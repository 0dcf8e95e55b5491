# Build deploy/Dockerfile, push it to your registry, and name it here.
image: localhost/quorate:latest
imagePullSecrets: []

# Change this with `helm upgrade`, which adds or removes the members.
replicas: 3
# Refuses `kubectl scale`, by a ValidatingAdmissionPolicy. Turn it off if you may create only objects in a namespace.
guardScale: true

storage:
  size: 10Gi
  # Empty: the cluster's default.
  className: ""

resources:
  requests: { cpu: 500m, memory: 512Mi }

# A Secret with peer-ca.crt, peer-ca.key, client-ca.crt and client-ca.key, whose keys are P-256.
# Empty: the chart makes one at the installation. Tools that only render the chart, such as Argo CD, need this.
authoritySecret: ""

backup:
  # s3://BUCKET/PREFIX. Empty: no backup.
  to: ""
  # Public keys from `quoratectl backup keygen`. A backup needs at least one.
  encryptTo: []
  # A Secret with the AWS_* variables. Empty: the role of serviceAccountName.
  credentialsSecret: ""

serviceAccountName: ""

# Further flags of the server, by name.
flags:
  auto-compaction-retention: 24h

spread:
  # No two members share a node. Turn this off only for a trial.
  nodes: true
  # DoNotSchedule insists on even zones, and needs every node to have a zone.
  zones: ScheduleAnyway

nodeSelector: {}
tolerations: []

# These need the Prometheus Operator.
monitoring:
  serviceMonitor: false
  alerts: false
  labels: {}
