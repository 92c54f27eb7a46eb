apiVersion: v2
name: writ
description: An event broker that speaks the Kafka protocol and enforces a contract for each topic
type: application
version: 0.8.0
appVersion: "0.8.0"
kubeVersion: ">=1.27.0-0"
