import { defineConfig } from 'vitest/config';
// The charts share one cluster, and several run at a time because each mostly waits for its probes.
export default defineConfig({
  test: {
    include: ['tests/charts/**/*.test.ts'],
    // The servers are installed below TMPDIR, and charts mount their own volumes at /tmp.
    env: { TMPDIR: '/var/tmp' },
    testTimeout: 1_800_000,
    hookTimeout: 900_000,
    maxConcurrency: Number(process.env.PERDURE_AT_ONCE ?? 2),
    disableConsoleIntercept: true,
    reporters: 'verbose',
  },
});
