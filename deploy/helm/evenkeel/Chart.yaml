apiVersion: v2
name: evenkeel
description: Audits a highly available Kubernetes cluster every night and, optionally, runs chaos experiments on it
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.27.0-0"
