// `KubeObject` lets any field be read as `any`, so a misspelt one compiles. In custody/ that could grant a deletion. This
// compiles a copy of the source in which `KubeObject` has no such fields.
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

const ROOT = join(import.meta.dirname, '../..');
const ANY_FIELD = '  readonly [field: string]: any;\n';
const UNKNOWN_FIELD = /^src\/operations\/(custody|recovery)\/.* error TS(2339|2551|7053):.*$/gm;

it('reads no field as any in custody/', () => {
  const copy = mkdtempSync(join(tmpdir(), 'perdure-types-'));
  onTestFinished(() => rmSync(copy, { recursive: true }));
  for (const name of ['src', 'package.json', 'tsconfig.json'])
    cpSync(join(ROOT, name), join(copy, name), { recursive: true, filter: (path) => !path.endsWith('.test.ts') });
  symlinkSync(join(ROOT, 'node_modules'), join(copy, 'node_modules'));
  const objects = join(copy, 'src/schema/object.ts');
  const text = readFileSync(objects, 'utf8');
  expect(text).toContain(ANY_FIELD);
  writeFileSync(objects, text.replace(ANY_FIELD, ''));
  const include = ['src/operations/custody', 'src/operations/recovery', 'src/**/*.d.ts'];
  const config = { extends: './tsconfig.json', compilerOptions: { noEmit: true }, include };
  writeFileSync(join(copy, 'strict.json'), JSON.stringify(config));
  const { stdout } = spawnSync(join(ROOT, 'node_modules/.bin/tsc'), ['--project', 'strict.json', '--pretty', 'false'], {
    cwd: copy,
    encoding: 'utf8',
  });
  // Code outside custody/ does read such fields, which shows that the compiler has run.
  expect(stdout).toContain('error TS2339');
  expect(stdout.match(UNKNOWN_FIELD)).toBeNull();
});
