import { it } from 'vitest';

/** Returns an `it` for tests that build on each other. A failure prints what `describeState` returns, and skips the rest. */
export function steps(describeState?: () => Promise<string>) {
  let hasFailed = false;
  return (title: string, run: () => Promise<unknown>) =>
    it(title, async ({ skip }) => {
      if (hasFailed) skip();
      hasFailed = true;
      await run().catch(async (error) => {
        if (describeState) console.error(error.message, await describeState().catch(String));
        throw error;
      });
      hasFailed = false;
    });
}
