# Like "kubectl drain": retries evictions until the node is empty, for up to ten minutes.
name: a drain that a budget stops
steps:
  - drain: node-1
