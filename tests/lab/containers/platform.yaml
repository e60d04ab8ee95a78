# What a platform with tainted nodes and quotas asks of every pod.
drainSeconds: 1
nodeSelector: {pool: billing}
tolerations: [{key: dedicated, value: billing}]
resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {cpu: "1", memory: 1Gi}}
otherPods:
  all:
    nodeSelector: {pool: billing}
    tolerations: [{key: dedicated, value: billing}]
    resources: {requests: {cpu: 10m, memory: 64Mi}, limits: {cpu: "1", memory: 512Mi}}
