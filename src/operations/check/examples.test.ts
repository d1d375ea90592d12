import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { readObjects } from '../../client/manifests/index.ts';
import { survey } from './survey.ts';
import { observedInManifests } from './written.ts';

const EXAMPLES = new URL('../../../examples/', import.meta.url);
const read = (file: string): string => readFileSync(new URL(file, EXAMPLES), 'utf8');
const files = readdirSync(EXAMPLES, { recursive: true, encoding: 'utf8' }).filter(
  (file) => file.endsWith('.yaml') && /^kind: StatefulSet$/m.test(read(file)),
);

/** An example leaves its class and its backups to whoever runs it. */
const LEFT_OPEN = ['class-unnamed', 'no-backup'];

/** What else is true of them (model-labelled). Those of what-if are there to go wrong. */
const TRUE_OF: Readonly<Record<string, readonly string[]>> = {
  'postgres/postgres.yaml': ['reclaim-delete', 'image-moves'],
  'what-if/db-immediate.yaml': ['no-readiness', 'no-budget', 'class-binds-early'],
  'what-if/db-spread.yaml': ['no-readiness', 'no-budget'],
  'what-if/leader.yaml': ['no-budget'],
  'what-if/orders.yaml': ['no-budget', 'no-spread'],
  'what-if/web.yaml': ['no-budget'],
};

it.each([...new Set([...files, ...Object.keys(TRUE_OF)])])('raises no false alarm on %s', async (file) => {
  const { findings } = survey(observedInManifests(await readObjects(read(file), file), 'default'), 0);
  expect(findings.map(({ check }) => check).filter((check) => !LEFT_OPEN.includes(check))).toEqual(TRUE_OF[file] ?? []);
});
