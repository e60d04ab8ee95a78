# docs/operating/kubernetes.md is the guide to this chart.

# Voting members. Three survive the loss of one, five the loss of two.
members: 3

# The cluster's UUID. Required with cert-manager. Otherwise leave it empty: the first install draws one.
clusterId: ""

# Whether `helm install` makes the permit that lets blank members form a new cluster, once.
# Set it to false if you install in order to restore. Once the ConfigMap FULLNAME-permit is deleted, the next install forms an empty
# cluster. With cert-manager, that cluster may accept the old cluster's callers.
permit: true

# Set it while you restore or run `ballast cluster recover`. It stops workers and sinks, and lends the members' pods the
# archive's credentials, volumes and secret key.
recovery: false

# An upgrade is refused while writes would stop without one of the members. Set this for the upgrade that repairs the cluster, or
# that urgently withdraws a certificate, until all pods are ready again. Delete a broken pod yourself, because the rollout waits for it.
# It also switches off the check that the new image serves the cluster's version, so never change the image together with a repair.
# The hook passes by itself for a first install, a recovery, one or two voters, and a cluster that reports that it takes no writes.
# If Argo CD runs in another Kubernetes cluster, the hook needs argoproj.io/v1alpha1/Application in the source's helm.apiVersions.
allowNoSpare: false

# Gives each worker a certificate of its own, which a cluster below version 14 needs. Helm and Flux find that out by themselves. With
# Argo CD or `helm template`, set it for the upgrade from 0.14.0, until you have raised the cluster version.
separateWorkerCertificates: false

# How long a pod keeps serving after its deletion, until the Service has stopped sending callers to it. Raise it if new connections
# fail during a rollout. A caller that opens a connection for each call can get a rare "no route to host" for five minutes after a pod has
# gone, because its node still routes that source port to the old pod. Keep connections open, and retry with the same id.
drainSeconds: 10

image:
  repository: ghcr.io/ballastdb/ballast
  tag: "" # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []

storage: # to enlarge it later, follow the guide
  # History takes 55 to 85 bytes an operation. 20Gi last about eight months at 10 operations a
  # second, and less than four days at 1,000.
  size: 20Gi
  className: "" # default: the cluster's default class

# Of each member. For production, request as much memory as the limit: docs/operating/sizing.md.
resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 4Gi}

# Further keys of docs/reference/configuration.md, such as {log_level: debug}. A member logs and ignores an unknown one.
config: {}

# For a public certificate, mount it with volumes and volumeMounts, and set config.http_tls_certificate and config.http_tls_key.
http:
  enabled: true # HTTP with JSON and the console, on port 7431
redis:
  enabled: false # the Redis protocol, on port 7441

service:
  type: ClusterIP
  annotations: {}
clusterDomain: cluster.local

# Closes the ports to all but this release's pods and the peers below, each written as in `from` of a NetworkPolicy.
# Name your ingress controller too, or an ipBlock for a load balancer. Only members reach port 7411. Outgoing connections and the ports
# of your own programs are not limited. Your network plugin must enforce NetworkPolicies, or they do nothing.
networkPolicy:
  enabled: false
  callers: [] # gRPC, HTTP and Redis, such as [{podSelector: {matchLabels: {app: shop}}}]
  operators: [] # those ports too, and the operator port and all metrics; name your Prometheus here

tls:
  days: 90 # life of a certificate; it is renewed when a third is left, and when the image changes
  extraHosts: [] # more names or IP addresses of the Service, such as that of a load balancer
  # With cert-manager, also set clusterId once, and never change it. The issuer must allow URI names, as the CA and Vault issuers do and
  # ACME does not. Anyone who may use the issuer can get an operator's certificate, so give Ballast its own issuer.
  # Without cert-manager, the pod FULLNAME-certificates may create Secrets in its namespace.
  certManager:
    enabled: false
    issuerRef: {} # such as {kind: Issuer, name: ballast-ca}; the issuer must fill in ca.crt

# Certificates for your callers, as NAME: ROLE. Each is named FULLNAME-NAME, and goes to the Secret FULLNAME-NAME-tls.
clients: {}
#  shop: charger

# Identities whose certificates are refused, by their full names, such as [writer/ballast-shop].
# If the members have your own configuration file, set withdrawn_certificates there instead.
withdrawnCertificates: []

# Mounts an operator's certificate into the members' pods, so that `kubectl exec POD -- ballast ...` works.
# Without it, the Secret FULLNAME-operator-tls remains for your own use.
operatorInPods: true

# How strictly members are kept on different nodes and in different zones: preferred or required.
spread:
  nodes: preferred
  zones: preferred

# Of the members' pods. The trial restore and the upgrade's hook have their tolerations too.
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
podLabels: {}
podAnnotations: {}
env: []
envFrom: []
volumes: []
volumeMounts: []

# Of all other pods: nodeSelector, tolerations, affinity, priorityClassName, labels, annotations and resources. Give them under `all`,
# or for one component: certificates, spare-check, workers, handover, archive, verify, sink-NAME or worker-NAME. A component's key
# replaces that of `all`. The resources of `all` do not apply to the trial restore, or to sinks and workers that name their own.
# The hook spare-check does not get podLabels, but must reach DNS and the members' port 7401. In a service mesh, a classic sidecar keeps
# it from ending: use native sidecars, or switch injection off and exempt port 7401 from the mesh's mutual TLS.
otherPods: {}
#  all:
#    tolerations: [{key: dedicated, value: billing}]
#    resources: {requests: {cpu: 50m, memory: 128Mi}, limits: {cpu: "1", memory: 512Mi}}
#  spare-check:
#    labels: {sidecar.istio.io/inject: "false"}
#  verify:
#    nodeSelector: {pool: batch}

# Of all pods. On OpenShift, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

# Of the workers' pods, unless a worker names its own. Resources in otherPods replace these.
clientResources:
  requests: {cpu: 50m, memory: 128Mi}

# The archiver, the sinks and the workers with a `processor` share the Deployment FULLNAME-workers, which has two pods. A worker gets
# a Deployment of its own if its values need that: other `replicas` than 2, `resources`, a key in otherPods, a mountPath that is taken or
# in /etc/ssl, $(NAME), --status-address or /etc/ballast/client in its args, or a variable that affects a whole process, such as
# GOMEMLIMIT. So does a worker without `replicas` that has a volume which a second node may be unable to mount. Such a Deployment has one
# pod by default; the archiver's has two, unless it has such a volume. The Services FULLNAME-archive and FULLNAME-sink-NAME name each
# status port.

# Continuous backup.
archive:
  enabled: false
  target: "" # s3://BUCKET/PREFIX
  secret: "" # a Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and, if needed, AWS_ENDPOINT_URL
  # An existing account with a cloud role, for a target that ends with ?credentials=role. The workers in the archiver's pods get it too.
  # A recovery still needs `secret`.
  serviceAccountName: ""
  args: [] # more flags of `ballast archive run`, such as [--keep=14d, --encrypt-to=age1...]. Without --keep it keeps everything
  replicas: null # all but one stand by
  volumes: [] # also of the trial restore
  volumeMounts: []
  verify:
    enabled: true # a trial restore, with the resources of a member
    schedule: "17 3 * * *"
    deadlineSeconds: 72000 # a trial fails after 20 hours, so that the next one can start
    serviceAccountName: "" # default: that of the archiver
    identitySecret: "" # if the archive is encrypted: a Secret with the key `identity`. Keep a copy of the key outside Kubernetes

# Sinks by name: with `connect` for PostgreSQL, `url` for webhooks, `kafka` for its brokers, or `nats` for its servers.
# `replicas: 0` stops a sink. Each also takes args, env, envFrom, volumes, volumeMounts and resources.
sinks: {}
#  books:
#    connect: host=postgres dbname=billing user=ballast
#    envFrom: [{secretRef: {name: books-database}}] # has PGPASSWORD
#  mail:
#    url: https://shop.example/events
#    args: [--separate-renewals]
#    envFrom: [{secretRef: {name: mail-webhook}}] # has BALLAST_WEBHOOK_SECRET
#  events:
#    kafka: kafka-1:9093,kafka-2:9093
#    args: [--tls, --sasl=scram-sha-512, --user=ballast, --password-file=/kafka/password]
#    volumes: [{name: kafka, secret: {secretName: events-kafka}}]
#    volumeMounts: [{name: kafka, mountPath: /kafka}]

# Your programs by name, such as top-up workers. Each gets a certificate and the variables BALLAST_ENDPOINTS, BALLAST_CA,
# BALLAST_CERT and BALLAST_KEY. Each also takes command, args, env, envFrom, volumes, volumeMounts and resources.
workers: {}
#  top-ups:
#    image: example.com/top-up-worker:1.0
#    replicas: 2
#    role: writer
#  cards: # with `processor` in place of `image`, it runs `ballast topup worker`; `replicas: 0` stops it
#    processor: https://shop.example/pay
#    envFrom: [{secretRef: {name: cards-processor}}] # has BALLAST_PROCESSOR_SECRET

monitoring:
  enabled: false # ServiceMonitors and alert rules; needs the Prometheus Operator. The job is NAMESPACE/FULLNAME
  labels: {} # by which your Prometheus selects them, such as {release: kube-prometheus-stack}
  interval: 15s
  dashboard:
    enabled: false # a ConfigMap for Grafana's sidecar
    labels: {grafana_dashboard: "1"}

fullnameOverride: ""
