import { defineConfig } from 'vitest/config';
// Real databases through whole operations under write load: minutes each, nearly all of it waiting.
export default defineConfig({
  test: { include: ['tests/databases/**/*.test.ts'], testTimeout: 900_000, hookTimeout: 600_000, maxWorkers: 2 },
});
