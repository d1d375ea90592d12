// Steps for the backup trial of a cluster that has several StatefulSets.
import { expect } from 'vitest';
import { restore } from '../databases/commands.ts';
import type { Source } from './backup-trial.ts';

const MARK = 2_000_000_000;

/** Restores a backup of the idle source beside it, and expects the same StatefulSets and data in a cluster of their own. */
export async function restoresAllSets(source: Source, path: string) {
  const copy = source.kube.in('copy');
  const writes = await source.writer.call('readAll', 'source');
  await expect(restore(source.kube, path, '--in-place')).rejects.toThrow(/--in-place apply to one/);
  await expect(restore(source.kube, path)).rejects.toThrow(/a restore never overwrites/);
  expect(await restore(copy, path)).toMatchObject({ verified: true });
  const sets = ['get', 'sts', '-o', 'custom-columns=:.metadata.name,:.spec.replicas'];
  expect(await copy.ok(sets)).toBe(await source.kube.ok(sets));
  await source.holds(writes, 'copy');
  await source.writer.call('write', MARK, 'copy');
  expect(await source.writer.call('readAll', 'source')).toEqual(writes);
  await copy.ok(['delete', 'datapolicy', '--all']);
  await copy.ok(['delete', 'namespace', 'copy']);
}
