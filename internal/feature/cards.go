package feature

// FinalDeclinesStay is the cluster version from which resuming a top-up policy ends no final decline.
const FinalDeclinesStay = 14
