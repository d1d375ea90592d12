# Volumes on the disk of one node.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local
  annotations: { storageclass.kubernetes.io/is-default-class: "true" }
provisioner: bed.test/local
volumeBindingMode: WaitForFirstConsumer
---
# Volumes that every node can mount, like network storage.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: shared }
provisioner: bed.test/shared
volumeBindingMode: WaitForFirstConsumer
