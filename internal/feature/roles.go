package feature

// WorkerRole is the cluster version from which members accept the role worker.
const WorkerRole = 14
