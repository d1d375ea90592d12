import { defineConfig } from 'vitest/config';
// Backups of volumes, restic and schedules, with real pods. They need root.
export default defineConfig({
  test: { include: ['tests/backups/**/*.test.ts'], testTimeout: 600_000, hookTimeout: 600_000, maxWorkers: 2 },
});
