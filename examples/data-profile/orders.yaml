# A profile for a custom database that answers GET :8080/status with {"state": "PRIMARY", "epoch": 4, "position": 1200}.
apiVersion: perdure.dev/v1alpha1
kind: DataProfile
metadata:
  name: orders
spec:
  images: [orders-db]
  unit: entries
  observe:
    - http: { port: 8080, path: status }
      facts:
        role: { json: .state, map: { PRIMARY: leader, REPLICA: follower } }
        term: { json: .epoch }
        received: { json: .position }
        applied: { json: .position }
