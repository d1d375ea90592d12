# A PodDisruptionBudget that never allows an eviction.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: web-all
spec:
  minAvailable: 3
  selector:
    matchLabels: { app: web }
