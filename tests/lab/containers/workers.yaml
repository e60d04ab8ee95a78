# Workers of every kind that needs no broker, as TestKubernetesUpgrade uses them. Both webhook sinks name the same variable.
drainSeconds: 5
archive: {replicas: 2}
sinks:
  books:
    connect: host=10.88.0.1 user=books dbname=postgres sslmode=disable
  mail:
    url: http://10.88.0.1:8099/mail
    args: [--allow-http, --kind=credit, --after=0]
    envFrom: [{secretRef: {name: mail}}]
  crm:
    url: http://10.88.0.1:8099/crm
    args: [--allow-http, --kind=top_up_succeeded, --after=0]
    envFrom: [{secretRef: {name: crm}}]
workers:
  cards:
    processor: http://10.88.0.1:8099/pay
    args: [--allow-http]
    env: [{name: BALLAST_PROCESSOR_SECRET, valueFrom: {secretKeyRef: {name: pay, key: BALLAST_WEBHOOK_SECRET}}}]
