apiVersion: v2
name: configsync
description: A replicated key-value store with etcd's API that follows a Git repository
type: application
version: 0.16.0
appVersion: 0.16.0
kubeVersion: ">=1.27.0-0"
