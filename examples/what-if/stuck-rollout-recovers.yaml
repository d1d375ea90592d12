# Like stuck-rollout.yaml, but with Perdure's opt-in annotation, so the rollback is enough.
name: a rollout stuck at ordinal 2, undone, with replace-never-ready
steps:
  - annotate: { annotations: { perdure.dev/stuck-rollout: replace-never-ready } }
  - roll: { image: "web:2", never-ready: 2 }
  - undo
