apiVersion: v2
name: meridian
description: One region of Meridian, a geo-replicated messaging mesh that speaks the Pulsar protocol
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.30.0-0"
keywords: [messaging, pulsar, geo-replication]
