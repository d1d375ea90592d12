/** Like `Promise.all`, but waits for all tasks before rejecting, so that a retry or an undo cannot overlap with one. */
export async function allOf<const Tasks extends readonly unknown[]>(tasks: Tasks) {
  await Promise.allSettled(tasks);
  return Promise.all(tasks);
}

/** Yields the results of `work` in order, while up to `atOnce` calls run. */
export async function* overlapped<T, R>(
  items: Iterable<T> | AsyncIterable<T>,
  atOnce: number,
  work: (item: T) => Promise<R>,
): AsyncGenerator<R> {
  const running: Promise<R>[] = [];
  for await (const item of items) {
    running.push(work(item));
    // The error is thrown when its result is due.
    running.at(-1)!.catch(() => {});
    if (running.length === atOnce) yield await running.shift()!;
  }
  for (const each of running) yield await each;
}
