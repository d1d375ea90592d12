import type { Plugin } from 'vitest/config';

export const plugins: Plugin[];
