/**
 * Settles when the latest transaction on LMDB's writer thread has ended. Calling `process.exit` before then would
 * deadlock: the main thread would wait for the writer thread, which needs the main thread to finish the transaction.
 */
let writing: Promise<unknown> = Promise.resolve();
let leaving = false;

/**
 * Calls `transaction`, which must start a transaction on LMDB's writer thread, and makes `leave` wait for it. If the
 * process is already exiting, no transaction starts and the returned promise never settles.
 */
export function withWriter<T>(transaction: () => Promise<T>): Promise<T> {
  if (leaving) return new Promise(() => {});
  const running = transaction();
  writing = running.catch(() => {});
  return running;
}

/** Exits the process as soon as no write transaction is running. */
export function leave(code: number): void {
  leaving = true;
  void writing.then(() => process.exit(code));
}
