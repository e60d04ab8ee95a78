apiVersion: v2
name: ballast
description: A replicated store of account balances that never comes back empty
type: application
version: 0.15.0
appVersion: 0.15.0
kubeVersion: ">= 1.30.0-0"
home: https://github.com/ballastdb/ballast
keywords: [balances, billing, ledger, raft]
