/**
 * Wraps an async function so that its errors show the caller's stack. That stack is gone by the time the promise
 * rejects, so the wrapper captures it at the call.
 */
export function calledFrom<A extends readonly unknown[], T>(
  call: (...args: A) => Promise<T>,
): (...args: A) => Promise<T> {
  const located = (...args: A): Promise<T> => {
    const site: { stack?: string } = {};
    Error.captureStackTrace(site, located);
    return call(...args).catch((error: unknown) => {
      if (error instanceof Error && Object.isExtensible(error)) {
        const frames = (site.stack ?? '').split('\n').slice(1);
        error.stack = [`${error.name}: ${error.message}`, ...frames].join('\n');
      }
      throw error;
    });
  };
  return located;
}
