import { defineConfig } from 'vitest/config';
// Runs inside the bed that `npm run test:cluster` starts. One file at a time: they power nodes off and remove the operator.
export default defineConfig({
  test: {
    include: ['tests/cluster/**/*.test.ts'],
    testTimeout: 900_000,
    hookTimeout: 900_000,
    fileParallelism: false,
    reporters: ['verbose'],
    disableConsoleIntercept: true,
  },
});
