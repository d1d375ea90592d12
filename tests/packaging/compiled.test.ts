import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const READ = `
const { readFileSync } = require('node:fs');
const { Script } = require('node:vm');
const cachedData = readFileSync(require('./bin/compiled.cjs').cacheFor(process.argv[1]));
process.stdout.write(String(new Script(readFileSync('dist/cli.cjs', 'latin1'), { cachedData }).cachedDataRejected));
`;

it.each(['up', 'restore'])('has code compiled ahead that a new process of %s takes', (command) => {
  const options = { cwd: join(import.meta.dirname, '../..'), encoding: 'utf8' } as const;
  expect(execFileSync(process.execPath, ['-e', READ, command], options)).toBe('false');
});
