# The new image never becomes Ready at ordinal 2. A rollback alone does not help (kubernetes #67250): the broken pod must be deleted.
name: a rollout stuck at ordinal 2, undone
steps:
  - roll: { image: "web:2", never-ready: 2 }
  - undo
  - delete-pod: web-2
