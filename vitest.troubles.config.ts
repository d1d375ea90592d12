import { defineConfig } from 'vitest/config';
// The databases share one cluster, and several run at a time because each mostly waits.
export default defineConfig({
  test: {
    include: ['tests/troubles/**/*.test.ts'],
    testTimeout: 3 * 3_600_000,
    hookTimeout: 900_000,
    maxConcurrency: Number(process.env.PERDURE_AT_ONCE ?? 6),
    disableConsoleIntercept: true,
  },
});
