# From the start, every member but the first crashes while the first is not ready.
name: followers crash until their leader is ready
steps:
  - followers-need-leader
