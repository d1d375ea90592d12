# For the StatefulSet in examples/ledger-store.
apiVersion: perdure.dev/v1alpha1
kind: DataPolicy
metadata:
  name: ledger-store
spec:
  rollout:
    soakSeconds: 10
