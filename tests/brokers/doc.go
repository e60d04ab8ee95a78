// Package brokers runs ballast sink kafka and ballast sink nats as real processes, against a real
// cluster. NATS is a real nats-server. Kafka is franz-go's kfake, which kcat and KafkaJS read.
package brokers
