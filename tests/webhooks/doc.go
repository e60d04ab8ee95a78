// Package webhooks runs ballast sink webhook and ballast topup worker as real processes, against a
// real cluster, and kills them.
package webhooks
