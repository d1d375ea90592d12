/** Like `Promise.all`, but waits for all tasks before rejecting, so that a retry or an undo cannot overlap with one. */
export async function allOf<const Tasks extends readonly unknown[]>(tasks: Tasks) {
  await Promise.allSettled(tasks);
  return Promise.all(tasks);
}
