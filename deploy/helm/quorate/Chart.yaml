apiVersion: v2
name: quorate
description: An etcd-compatible, strongly consistent key-value store, with TLS and authentication.
version: 0.3.0
kubeVersion: ">=1.32.0-0"
