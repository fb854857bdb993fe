apiVersion: v2
name: ottla
description: Event streaming that speaks the Kafka protocol and is native to Kubernetes. The operator, and a first cluster.
type: application
version: 0.9.0
appVersion: 0.9.0
kubeVersion: '>=1.30.0-0'
keywords: [kafka, streaming, events, operator]
