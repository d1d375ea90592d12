// Reproduces reported outages on one cluster, and asks `perdure why` once about each. See README.md.
import { describe, expect, it, onTestFinished } from 'vitest';
import { NAMESPACES } from '../../src/client/resources.ts';
import { PLAIN, printChain } from '../../src/operations/why/index.ts';
import { kubectl } from '../rig/cluster.ts';
import { mariadbImage } from '../rig/databases/mysql.ts';
import { until } from '../rig/waiting.ts';
import { sharedCluster } from '../troubles/cluster.ts';
import { etcd } from '../troubles/databases/etcd.ts';
import { patroni, postgresql } from '../troubles/databases/postgresql.ts';
import { REDIS_RELEASE } from '../troubles/databases/redis.ts';
import { PASSWORD, Scene } from '../troubles/scene.ts';
import { Stage } from '../troubles/stage.ts';
import { ETCD_OUTAGES } from './reported/etcd.ts';
import { APP, changePassword, client, MARIADB, MARIADB_OUTAGES, startWith } from './reported/mariadb.ts';
import { HEALTHY, METHOD_OUTAGES } from './reported/method.ts';
import { POSTGRESQL_OUTAGES } from './reported/postgresql.ts';
import { REDIS_OUTAGES } from './reported/redis.ts';

const SELECTED = new RegExp(process.env.PERDURE_OUTAGES ?? '');
const OUTAGES = { ...POSTGRESQL_OUTAGES, ...REDIS_OUTAGES, ...MARIADB_OUTAGES, ...ETCD_OUTAGES, ...METHOD_OUTAGES };
const images = [postgresql, patroni, REDIS_RELEASE, etcd].flatMap((each) => each.install()).concat(mariadbImage());

const chainOf = (finding): string => (finding ? [finding.says, ...finding.because.map(chainOf)].join(' ← ') : '');
const test = (name: string, run: () => Promise<void>) => it.runIf(SELECTED.test(name))(name, run);

async function ask(db: Scene | Stage) {
  const chain = await db.why();
  expect(JSON.stringify(chain)).not.toMatch(/(first|second|other)-password/);
  const text = printChain(chain, { width: 120, paint: PLAIN, now: Date.now() });
  console.log(`${expect.getState().currentTestName}\n  ${chain.state}: ${chainOf(chain.findings[0])}`);
  return { ...chain, text, first: chainOf(chain.findings[0]) };
}

describe.skipIf(!kubectl || process.getuid() !== 0 || images.includes(null))('why', () => {
  let count = 0;
  const shared = sharedCluster('reported', () => images);

  function newScene(): Scene {
    const namespace = `outage-${++count}`;
    onTestFinished(() => shared.api.delete(NAMESPACES, namespace));
    return new Scene(shared.cluster, shared.api, namespace);
  }

  for (const [name, outage] of Object.entries(OUTAGES))
    test(name, async () => {
      const scene = newScene();
      await outage.cause(scene);
      const { state, first, text } = await ask(scene);
      expect(first, text).toMatch(outage.says);
      if (outage.shows) expect(text).toMatch(outage.shows);
      expect(state === 'fine', text).toBe(outage.isRisk === true);
    });

  for (const [name, load] of Object.entries(HEALTHY))
    test(`healthy ${name}`, async () => {
      const scene = newScene();
      await load(scene);
      const { headline, errors, text } = await ask(scene);
      expect(headline, text).toMatch(/^nothing blocks it/);
      expect(errors, text).toEqual([]);
    });

  test('an account that failed logins would lock', async () => {
    const scene = newScene();
    await scene.start({ ...MARIADB, start: startWith(APP, '--max-password-errors=1') });
    await changePassword(scene);
    const { probes, text } = await ask(scene);
    expect(probes, text).toContainEqual(expect.objectContaining({ message: 'failed logins can lock the account' }));
    expect(await scene.sh(client(`-uapp -p${PASSWORD}`))).toBe('4711');
  });

  test('Patroni without its RoleBinding', async () => {
    const db = new Stage(shared.cluster, shared.api, patroni);
    onTestFinished(() => db.remove());
    await db.install();
    const before = await ask(db);
    expect(before.probes, before.text).toContainEqual(expect.objectContaining({ step: 'login', outcome: 'passed' }));
    const { leader } = await db.cast();
    await db.kube.ok(['delete', 'rolebinding', 'pg']);
    await until('it is demoted', async () => /demoted self/i.test(await db.kube.ok(['logs', leader, '--tail=300'])));
    const { first, changes, text } = await ask(db);
    expect(first, text).toMatch(/Forbidden/i);
    expect(first).not.toContain('spec.sets');
    expect(changes).toContainEqual({ kind: 'ServiceAccount', name: 'pg', what: 'has no RoleBinding' });
  });
});
