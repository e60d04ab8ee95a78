# The chart's optional parts, as TestKubernetes uses them.
sinks:
  books:
    connect: host=10.88.0.1 user=books dbname=postgres sslmode=disable
workers:
  feed:
    role: reader
    command: [ballast, watch]
