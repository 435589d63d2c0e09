apiVersion: v2
name: konorkestra
description: Progressive configuration rollouts with per-process acknowledgements and automatic rollback
type: application
version: 0.10.0
appVersion: 0.10.0
kubeVersion: '>=1.29.0-0'
