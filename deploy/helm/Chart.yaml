apiVersion: v2
name: trivet
description: Replicated persistent volumes and S3 for small clusters
type: application
version: 0.8.0
appVersion: "0.8.0"
kubeVersion: ">=1.29.0-0"
keywords: [storage, csi, s3]
