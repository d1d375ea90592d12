import { mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { claimDead, claimNew } from './owners.ts';

/** The fields of a marker's name, counted from its end. */
const [BOOT, NAMESPACE, START_TIME] = [-4, -3, -1];

it.skipIf(process.platform !== 'linux').for([
  ['is alive', [], false],
  ['has exited, and its pid was reused', [START_TIME], true],
  ['is in another container', [NAMESPACE, START_TIME], false],
  ['ran before the last boot', [BOOT, NAMESPACE], true],
] as const)('decides on a cluster whose owner %s', ([, changed, isDead]) => {
  const root = mkdtempSync(join(tmpdir(), 'perdure-owners-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const claim = claimNew(root);
  const fields = claim.marker.split('.');
  for (const index of changed) fields.splice(index, 1, '1');
  renameSync(claim.marker, fields.join('.'));

  expect([...claimDead(root)]).toEqual(isDead ? [claim] : []);
  // Its new owner is alive, so no second sweep takes it.
  expect([[...claimDead(root)], readdirSync(root).length]).toEqual([[], 2]);
});
