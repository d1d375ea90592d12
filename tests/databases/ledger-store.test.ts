import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { type Cluster, kubectl, startCluster } from '../rig/cluster.ts';
import { Operated } from '../rig/databases/operated.ts';
import { install } from '../rig/install.ts';
import { root } from '../rig/paths.ts';
import { soon } from '../rig/soon.ts';
import { recordIfPassed } from '../rig/trials/result.ts';

const SET = 'ledger-store';
const [OLD, NEW] = ['2.8.1', '2.9.0'];

/** The example with hand-over, and Ready whatever its lag: only the policy can know. */
function manifests() {
  const items = parseAllDocuments(readFileSync(join(root, 'examples', SET, `${SET}.yaml`), 'utf8')).map((each) =>
    each.toJS(),
  );
  const { spec } = items.find(({ kind }) => kind === 'StatefulSet');
  spec.podManagementPolicy = 'Parallel';
  const [app] = spec.template.spec.containers;
  app.env = [{ name: 'LEDGER_HAND_OVER', value: 'true' }];
  app.readinessProbe = { httpGet: { path: '/live', port: 8080 }, periodSeconds: 1, timeoutSeconds: 5 };
  const policy = { observeSeconds: 1, rollout: { soakSeconds: 1 }, services: { leader: `${SET}-leader` } };
  items.push({ apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: SET }, spec: policy });
  return items;
}

describe.skipIf(kubectl === undefined)('ledger-store under write load', () => {
  recordIfPassed({
    profile: 'ledger-store',
    folder: 'ledger-store',
    versions: [OLD, NEW],
    tested: ['facts', 'rollout'],
  });
  let cluster: Cluster;
  let db: Operated;
  beforeAll(async () => {
    cluster = await startCluster();
  });
  afterEach(async ({ task }) => {
    await db.tellOf(task);
    await db.kube.ok(['delete', 'namespace', db.kube.namespace, '--wait=false']);
  });
  afterAll(() => cluster?.remove());

  let started = 0;
  async function start(leader) {
    db = await Operated.in(cluster, SET, `ledger-${++started}`);
    await install(db.kube, manifests());
    await db.settled(3, OLD);
    await db.startWriting();
    if (leader !== 0) await soon(() => db.post(0, 8080, 'hand-over', { to: `${SET}-${leader}` })).toBeDefined();
    await soon(db.leader).toBe(leader);
  }
  const update = () => db.kube.ok(['set', 'image', `sts/${SET}`, `app=example/${SET}:${NEW}`]);
  const undo = () => db.kube.try(['rollout', 'undo', `sts/${SET}`]);
  async function stopsFor(reason, tags) {
    await soon(db.message).toMatch(reason);
    expect(await db.why()).toMatch(reason);
    expect(await db.tags()).toEqual(tags);
  }

  it('led by ordinal 0: waits for a member that lags, and refuses the undo once the format has changed', async () => {
    await start(0);
    await db.post(1, 8080, 'pause');
    await soon(async () => (await db.facts('lagReceived'))[1]).toBeGreaterThan(0);
    await update();
    await stopsFor(/cannot update ledger-store-2: ledger-store-1 is \d+ entries behind/, [OLD, OLD, OLD]);
    await db.post(1, 8080, 'resume');
    await db.settled(3, NEW);
    expect(await db.steps()).toMatch(/^2 1 0>[12] 0$/);
    await soon(() => db.facts('format')).toEqual(['2', '2', '2']);
    expect((await undo()).stderr).toContain(
      `data in format 2, and example/${SET}:${OLD} was only observed with format 1`,
    );
    await db.nothingIsLost();
    expect(await db.tags()).toEqual([NEW, NEW, NEW]);
  });

  it('led by ordinal 1: stops at a member that does not come back, and takes it back on undo', async () => {
    await start(1);
    const containers = [{ name: 'app', image: `example/${SET}:${NEW}`, env: [{ name: 'LEDGER_PORT', value: 'none' }] }];
    await db.kube.ok(['patch', 'sts', SET, '-p', JSON.stringify({ spec: { template: { spec: { containers } } } })]);
    await soon(async () => (await db.pods())[2].status.containerStatuses[0].restartCount).toBeGreaterThan(0);
    await stopsFor(/waiting to update ledger-store-1: ledger-store-2 is not Ready/, [OLD, OLD, NEW]);
    const { stderr } = await db.kube.try(['delete', 'pod', `${SET}-0`, '--wait=false']);
    expect(stderr).toContain(`only one member may be disrupted at a time, and ${SET}-2 `);
    expect((await undo()).code).toBe(0);
    await db.settled(3, OLD);
    await update();
    await db.settled(3, NEW);
    // The broken member goes back by its set or by the policy, whichever is first.
    expect(await db.steps()).toMatch(/^(2 ){2,3}1>0 1 0>[12] 0$/);
    await db.nothingIsLost();
  });

  it('led by ordinal 2: pauses before the leader where it is told to, and moves it twice', async () => {
    await start(2);
    await db.configure({ rollout: { pauseBeforeLeader: true } });
    await update();
    await stopsFor(/cannot update ledger-store-2: it is the leader, and rollout.pauseBeforeLeader is set/, [
      OLD,
      OLD,
      OLD,
    ]);
    await db.configure({ rollout: { pauseBeforeLeader: false } });
    await db.settled(3, NEW);
    expect(await db.steps()).toMatch(/^2>0 2 1 0>[12] 0$/);
    await db.nothingIsLost();
  });
});
