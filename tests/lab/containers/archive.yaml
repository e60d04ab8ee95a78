# The archive is a folder on a volume that outlives the namespace.
archive:
  enabled: true
  target: /archive/ballast
  volumes: [{name: archive, persistentVolumeClaim: {claimName: archive}}]
  volumeMounts: [{name: archive, mountPath: /archive/ballast}]
