name: a rollout while the followers lag
steps:
  - lag: orders-1,orders-2
  - roll: patroni:17.5
  - catch-up: orders-1,orders-2
