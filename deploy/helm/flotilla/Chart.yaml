apiVersion: v2
name: flotilla
description: A Raft-replicated cache for Redis clients
type: application
version: 0.12.0
appVersion: 0.12.0
kubeVersion: ">=1.25.0-0"
