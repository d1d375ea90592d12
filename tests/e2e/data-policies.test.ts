import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Kube, newestKubectl } from '../rig/kubectl.ts';
import { root } from '../rig/paths.ts';
import { Perdure } from '../rig/perdure.ts';
import { until } from '../rig/waiting.ts';

const kubectl = newestKubectl();
const SET = 'ledger-store';
const POLICY = {
  apiVersion: 'perdure.dev/v1alpha1',
  kind: 'DataPolicy',
  metadata: { name: SET },
  spec: { observeSeconds: 1, rollout: { soakSeconds: 1 } },
};

interface Pod {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly containers: readonly { readonly image: string }[] };
  readonly status: { readonly podIP: string };
}
interface Policy {
  readonly status?: {
    readonly phase: string;
    readonly message: string;
    readonly timeline: readonly { reason: string; subject: string }[];
  };
}

/** A real program from one version to the next under write load, and what is refused afterwards. */
describe.skipIf(kubectl === undefined)('a DataPolicy', () => {
  const perdure = new Perdure();
  let kube: Kube;
  const pod = (ordinal: number): Promise<Pod> => kube.json<Pod>(['get', 'pod', `${SET}-${ordinal}`]);
  const status = async (): Promise<NonNullable<Policy['status']>> =>
    (await kube.json<Policy>(['get', 'datapolicy', SET])).status ?? { phase: '', message: '', timeline: [] };
  const settled = (): Promise<unknown> => until('it is settled', async () => (await status()).phase === 'Settled');
  const acknowledged = new Map<number, string>();
  let writing = true;
  let written: Promise<void>;

  async function write(): Promise<void> {
    for (let n = 0; writing; n++) {
      const data = `entry ${n}`;
      const host = (await pod(0).catch(() => null))?.status.podIP;
      const signal = AbortSignal.timeout(1000);
      const answer = await fetch(`http://${host}:8080/entries`, { method: 'POST', body: data, signal }).catch(
        () => null,
      );
      if (answer?.status === 201) acknowledged.set(((await answer.json()) as { index: number }).index, data);
    }
  }

  beforeAll(async () => {
    await perdure.up('-f', join(root, 'examples', 'ledger-store'), '--wait');
    kube = new Kube(kubectl!, perdure.kubeconfig);
    await kube.ok(['apply', '-f', join(root, 'charts/perdure-operator/definitions/data-policy.yaml')]);
    await until('the kind is served', async () => {
      await kube.ok(['apply', '-f', '-'], { input: JSON.stringify(POLICY) });
      return true;
    });
    await settled();
    written = write();
  });
  afterAll(async () => {
    writing = false;
    await written;
    await perdure.remove();
  });

  it('takes a set to the next version, the highest member first, and no acknowledged entry is lost', async () => {
    await kube.ok(['set', 'image', `sts/${SET}`, 'app=example/ledger-store:2.9.0']);
    await until('the rollout is complete', async () => (await status()).timeline.at(-1)?.reason === 'RolloutComplete');
    const news = (await status()).timeline
      .filter(({ reason }) => reason === 'UpdatingMember')
      .map(({ subject }) => subject);
    expect(news).toEqual([2, 1, 0].map((ordinal) => `${SET}-${ordinal}`));
    const before = acknowledged.size;
    await until('writes go on', () => acknowledged.size > before + 5);
    const { entries } = await (await fetch(`http://${(await pod(0)).status.podIP}:8080/entries`)).json();
    const kept = [...acknowledged].filter(([index]) => index <= entries.length);
    expect(kept.filter(([index, data]) => entries[index - 1] !== data)).toEqual([]);
    expect(kept.length).toBeGreaterThan(5);
  });

  it('refuses the way back once the old version cannot read the data', async () => {
    const { code, stderr } = await kube.try(['rollout', 'undo', `sts/${SET}`]);
    expect(code).not.toBe(0);
    expect(stderr).toContain('data in format 2, and example/ledger-store:2.8.1 was only observed with format 1');
    expect((await pod(2)).spec.containers[0]!.image).toBe('example/ledger-store:2.9.0');
  });

  it('lets one member be deleted at a time', async () => {
    await kube.ok(['delete', 'pod', `${SET}-2`, '--wait=false']);
    const { stderr } = await kube.try(['delete', 'pod', `${SET}-1`, '--wait=false']);
    expect(stderr).toContain(`only one member may be disrupted at a time, and ${SET}-2 `);
    await settled();
    await kube.ok(['delete', 'pod', `${SET}-1`]);
  });
});
