# A zone is lost permanently, and the cloud provider deletes its Nodes.
name: zone a is lost
steps:
  - lose-zone: { zone: a, nodes: deleted }
  - wait: 10m
