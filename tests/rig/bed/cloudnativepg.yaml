# CloudNativePG with its default settings. `tools/cluster/bed.sh prepare-rivals` installs the operator and pushes the image.
# Clients write through the Service cnpg-rw, with the login in the Secret cnpg-app.
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: cnpg
spec:
  instances: 3
  imageName: cloudnative-pg/postgresql:15.18
  storage:
    storageClass: local
    size: 1Gi
