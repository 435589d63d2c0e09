apiVersion: v2
name: konorkestra
description: Rolls configuration out to every process on every node, safely, and proves it
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: '>=1.29.0-0'
