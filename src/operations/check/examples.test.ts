import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { readObjects } from '../../client/manifests/index.ts';
import { observedInManifests } from './manifests.ts';
import { survey } from './survey.ts';

const EXAMPLES = new URL('../../../examples/', import.meta.url);
const read = (file: string): string => readFileSync(new URL(file, EXAMPLES), 'utf8');
const files = readdirSync(EXAMPLES, { recursive: true, encoding: 'utf8' }).filter(
  (file) => file.endsWith('.yaml') && /^kind: StatefulSet$/m.test(read(file)),
);

/** The examples leave the StorageClass and backups to the user. */
const LEFT_OPEN = ['class-unnamed', 'no-backup'];

/** The other true findings (model-labelled). The what-if examples are flawed on purpose. */
const EXPECTED: Readonly<Record<string, readonly string[]>> = {
  'postgres/postgres.yaml': ['reclaim-delete', 'image-moves'],
  'what-if/db-immediate.yaml': ['no-readiness', 'no-budget', 'class-binds-early', 'class-unencrypted'],
  'what-if/db-spread.yaml': ['no-readiness', 'no-budget', 'class-unencrypted'],
  'what-if/leader.yaml': ['no-budget'],
  'what-if/orders.yaml': ['no-budget', 'no-spread'],
  'what-if/web.yaml': ['no-budget'],
};

it.each([...new Set([...files, ...Object.keys(EXPECTED)])])('raises no false alarm on %s', async (file) => {
  const { findings } = survey(observedInManifests(await readObjects(read(file), file), 'default'), 0);
  expect(findings.map(({ check }) => check).filter((check) => !LEFT_OPEN.includes(check))).toEqual(
    EXPECTED[file] ?? [],
  );
});
