// What ledger-store.test.ts leaves out, to save time in CI.
import { dirname } from 'node:path';
import { describe, expect, it } from 'vitest';
import { kubectl } from '../rig/cluster.ts';
import { restore } from '../rig/databases/commands.ts';
import { soon } from '../rig/soon.ts';
import { BackupSource, destroy } from '../rig/trials/backup-source.ts';
import { recordIfPassed } from '../rig/trials/result.ts';

const NODE = [dirname(process.execPath)];
const [SET, VERSION] = ['ledger-store', '2.8.1'];

describe.skipIf(!kubectl)('ledger-store under write load', () => {
  recordIfPassed({
    profile: SET,
    variant: 'operations',
    folder: SET,
    versions: [VERSION],
    tested: ['drain', 'scale-down', 'backup'],
  });
  const rig = new BackupSource({
    profile: SET,
    // This writer names its program in its arguments.
    images: [{ match: 'node', command: ['/usr/bin/env'], path: NODE, expose: NODE }],
    adapt({ kind, spec }) {
      if (kind !== 'StatefulSet') return;
      spec.podManagementPolicy = 'Parallel';
      spec.template.spec.containers[0].env = [{ name: 'LEDGER_HAND_OVER', value: 'true' }];
    },
  });
  const page = (ordinal: number, from: number) =>
    rig.source.kube.ok([
      'get',
      '--raw',
      `/api/v1/namespaces/default/pods/${SET}-${ordinal}:8080/proxy/entries?from=${from}`,
    ]);
  async function entriesOf(ordinal: number, from = 1) {
    const { entries } = JSON.parse(await page(ordinal, from));
    return entries.length < 1000 ? entries : [...entries, ...(await entriesOf(ordinal, from + entries.length))];
  }

  it("switches over when the leader's node is drained", async () => {
    const { db, kube } = rig.source;
    const spec = { observeSeconds: 2, rollout: { soakSeconds: 1 }, services: { leader: `${SET}-leader` } };
    await kube.apply({ apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: SET }, spec });
    await db.settled(3, VERSION);
    await db.startWriting();
    await db.drainLeader();
    await db.nothingIsLost();
  });

  it('switches over before a scale-down removes the leader', async () => {
    const { db, scale } = rig.source;
    const leader = await db.leader();
    if (leader !== 2) await soon(() => db.post(leader, 8080, 'hand-over', { to: `${SET}-2` })).toBeDefined();
    await soon(db.leader).toBe(2);
    await scale(2);
    await db.settled(2, VERSION);
    expect(await db.steps()).toMatch(/2>[01] 2$/);
    await db.nothingIsLost();
  });

  it('is backed up, verified, and restored after its loss', async () => {
    const { db, kube, writer } = rig.source;
    const before = await entriesOf(await db.leader());
    const { path } = await rig.backUp();
    await writer.stop();
    await destroy(rig.source);
    expect(await restore(kube, path, '--test')).toMatchObject({ verified: true });
    await restore(kube, path);
    for (const ordinal of [0, 1])
      await soon(async () => (await entriesOf(ordinal)).slice(0, before.length)).toEqual(before);
  });
});
