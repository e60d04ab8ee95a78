package feature

// FinalDeclinesStay is the cluster version from which resuming a policy ends no final decline.
const FinalDeclinesStay = 14

// EveryPolicyHasALimit is the cluster version from which even a restored policy without a limit
// gets the default count.
const EveryPolicyHasALimit = 14
