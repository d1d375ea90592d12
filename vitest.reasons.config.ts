import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';

// `npm run test:reasons`: the behaviour tests, with every message of a reason replaced by its code. They still pass, because no
// code branches on our wording. Tests of wording have "wording" in their name, or live in other files.
export default defineConfig({
  resolve: {
    alias: [{ find: /^\.\/render\.ts$/, replacement: fileURLToPath(new URL('tests/support/render-codes.ts', import.meta.url)) }],
  },
  test: {
    include: [
      'src/operations/{check,databases,members,operator,policy}/**/*.test.ts',
      'src/simulator/what-if/data/*.test.ts',
      'src/simulator/run/run-seed.test.ts',
      'tests/{data,fixes,scenarios}/*.test.ts',
      'tests/backup-simulated.test.ts',
      'tests/support/render-codes.test.ts',
    ],
    isolate: false,
    provide: { renderCodes: true },
    testNamePattern: /^(?!.*wording)/,
    testTimeout: 60_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 30_000 } },
  },
});
