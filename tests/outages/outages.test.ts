// Provokes outages on real servers, and expects `perdure why` to name each. See tests/README.md.
import { describe, expect, it } from 'vitest';
import { NAMESPACES } from '../../src/client/resources.ts';
import { kubectl } from '../rig/cluster.ts';
import type { Database } from '../rig/database.ts';
import { retry } from '../rig/waiting.ts';
import { sharedCluster } from '../troubles/cluster.ts';
import { codesOf } from '../troubles/diagnosis.ts';
import { Stage } from '../troubles/stage.ts';
import { type Provocation, sh } from './server.ts';
import { SERVERS } from './servers.ts';

const SELECTED = new RegExp(process.env.PERDURE_OUTAGES ?? '');
const NAMED_WITHIN_MS = 80_000;

async function findsNothing(db: Database): Promise<void> {
  const { findings, examined, unseen } = await db.why();
  expect(findings.filter(({ cause }) => ['clients-affected', 'data-unhealthy'].includes(cause))).toEqual([]);
  expect(examined.join(), `${examined} ${unseen}`).toContain('connections, lock waits, certificates, container logs');
}

async function findsNothingUnder(load: string, db: Database): Promise<void> {
  let isDone = false;
  const loading = async () => {
    while (!isDone) await sh(db, load);
  };
  const asking = async () => {
    for (let round = 0; round < 3; round++) await findsNothing(db);
  };
  await Promise.all([loading(), asking().finally(() => (isDone = true))]);
}

/** `before` has the codes of the previous answer, and is updated. A code that is left over would prove nothing. */
async function names(db: Database, [code, cause, says = /^/]: Provocation, before: Set<string>): Promise<void> {
  if (before.has(code))
    await retry(
      `${code} clears`,
      async () => expect(codesOf((await db.why()).findings)).not.toContain(code),
      NAMED_WITHIN_MS,
    );
  const repair = await cause(db);
  const ask = async () => {
    const { findings } = await db.why();
    before.clear();
    for (const each of codesOf(findings)) before.add(each);
    const all = `${[...before]}: ${findings.map((finding) => finding.says).join('; ')}`;
    expect([...before], all).toContain(code);
    expect(JSON.stringify(findings), all).toMatch(says);
    expect(all).not.toContain('private');
  };
  await retry(`why names ${code}`, ask, NAMED_WITHIN_MS).finally(() => typeof repair === 'function' && repair());
}

describe.skipIf(!kubectl || process.getuid() !== 0)('outages of', () => {
  const shared = sharedCluster('outages', () => Object.values(SERVERS).flatMap((server) => server.images()));

  for (const [name, { images, install, load, provocations }] of Object.entries(SERVERS))
    it.skipIf(images().includes(null)).concurrent(name, async () => {
      const db = await install(shared.cluster, shared.api, name);
      const failed: string[] = [];
      async function attempt(step: string, work: () => Promise<void>): Promise<void> {
        if (!SELECTED.test(`${name}/${step}`)) return;
        try {
          await work();
          console.log(`passed ${name}/${step}`);
        } catch (error) {
          failed.push(step);
          const { stdout } = await db.kube.try(['logs', `${db.set}-0`, '--tail=6']);
          console.log(`FAILED ${name}/${step}: ${error.message}\n${stdout}`);
        }
      }
      await attempt('healthy', () => (load === undefined ? findsNothing(db) : findsNothingUnder(load, db)));
      const before = new Set<string>();
      for (const [step, provocation] of Object.entries(provocations))
        await attempt(step, () => names(db, provocation, before));
      await (db instanceof Stage ? db.remove() : shared.api.delete(NAMESPACES, name));
      expect(failed).toEqual([]);
    });
});
