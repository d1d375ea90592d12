// Puts real databases into trouble, attempts every action, and lets the database's own client judge. See tests/README.md.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { afterAll, describe, it } from 'vitest';
import { kubectl } from '../rig/cluster.ts';
import { sharedCluster } from './cluster.ts';
import { Run } from './run.ts';
import { selectedActions, selection } from './selection.ts';
import { Stage } from './stage.ts';
import { Tally } from './tally.ts';

const PASSED = process.env.PERDURE_PASSED;
const passedBefore = PASSED && existsSync(PASSED) ? readFileSync(PASSED, 'utf8').split('\n') : [];
const actions = selectedActions();
const selected = selection().map((each) => ({ ...each, images: each.subject.install() }));

describe.skipIf(!kubectl || process.getuid() !== 0)('databases in trouble', () => {
  const counts = {};
  const names = selected.map(({ subject }) => subject.name);
  const fillsDisks = selected.some(({ rows }) => rows.includes('full-disk'));
  const shared = sharedCluster(`troubles-${names.join('-')}`, () => selected.flatMap(({ images }) => images), {
    fillsDisks,
  });
  afterAll(() => console.table(counts));

  for (const { subject, rows, images } of selected)
    it.skipIf(images.includes(null)).concurrent(subject.name, async ({ expect }) => {
      const tally = new Tally(subject.name);
      counts[subject.name] = tally.counts;
      const run = new Run(subject, () => new Stage(shared.cluster, shared.api, subject), tally);
      for (const row of rows) {
        const key = `${subject.name} ${row} ${actions}`;
        if (passedBefore.includes(key)) continue;
        const incomplete = () => tally.counts.failed + tally.counts['not run'];
        const before = incomplete();
        await run.row(row, actions);
        if (PASSED && incomplete() === before) appendFileSync(PASSED, `${key}\n`);
      }
      await run.discard();
      expect(tally.failures).toEqual([]);
    });
});
