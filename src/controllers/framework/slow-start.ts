/**
 * Calls `run` `count` times, in batches of 1, 2, 4 …, and stops after a batch with a failure. When creating pods, an
 * invalid pod template therefore costs one request instead of `count` (upstream:
 * pkg/controller/replicaset/replica_set.go, slowStartBatch).
 */
export async function slowStart(
  count: number,
  run: () => Promise<void>,
): Promise<{ readonly succeeded: number; readonly error: unknown }> {
  let succeeded = 0;
  for (let size = 1; succeeded < count; size *= 2) {
    const batch = Math.min(size, count - succeeded);
    const outcomes = await Promise.allSettled(Array.from({ length: batch }, run));
    const failure = outcomes.find((outcome) => outcome.status === 'rejected');
    succeeded += outcomes.filter((outcome) => outcome.status === 'fulfilled').length;
    if (failure !== undefined) return { succeeded, error: failure.reason };
  }
  return { succeeded, error: null };
}
