import { describe, expect, it } from 'vitest';
import type { Client, Target } from '../../client/client.ts';
import type { PodLogs } from '../../client/exec.ts';
import { ManualClock } from '../../client/testing/manual-clock.ts';
import { StatusError } from '../../schema/status.ts';
import type { Observed } from '../base/observed.ts';
import { ago, changed, container, event, healthy, NOW, over, pod, silent, unready } from '../base/testing/objects.ts';
import { explain } from './explain.ts';
import { inspect } from './inspect.ts';
import { PLAIN, printChain } from './print.ts';
import { at } from './testing/cases.ts';

const LISTS = {
  statefulsets: 'statefulSets',
  pods: 'pods',
  persistentvolumeclaims: 'claims',
  persistentvolumes: 'volumes',
  nodes: 'nodes',
  events: 'events',
  services: 'services',
} as const;

interface Server {
  readonly logs?: PodLogs['logs'];
  readonly objects?: Readonly<Record<string, object>>;
  readonly forbidden?: readonly string[];
  readonly clock?: ManualClock;
}

/** Explains sts/web through a client that serves `observed`. */
async function why(
  observed: Observed,
  { logs = async () => '', objects = {}, forbidden = [], clock = new ManualClock(NOW) }: Server = {},
) {
  const authorize = (resource: string): void => {
    if (forbidden.includes(resource)) throw new StatusError(403, 'Forbidden', `${resource} is forbidden`);
  };
  const client = {
    list: async ({ resource }: Target) => {
      authorize(resource);
      return { items: observed[LISTS[resource as keyof typeof LISTS]] ?? [] };
    },
    get: async ({ resource }: Target, name: string, subresource?: string) => {
      authorize(subresource === undefined ? resource : `${resource}/proxy`);
      return objects[name] ?? {};
    },
    logs: async (request: Parameters<PodLogs['logs']>[0]) => {
      authorize('pods/log');
      return logs(request);
    },
  };
  return explain(at('sts/web'), await inspect(client as unknown as Client, at('sts/web'), clock), NOW);
}

const terminated = { exitCode: 3, reason: 'Error', finishedAt: ago(10) };
const crashed = (exit: object = {}, part: object = {}): Observed => {
  const status = {
    restartCount: 4,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { ...terminated, ...exit } },
  };
  return changed(healthy(), { pods: [pod(2, over(unready(120, status), part))] });
};
const subject = at('pod/web-2');

describe('evidence', () => {
  it('quotes the termination message, the previous log and Warning events in full', async () => {
    const long = `${'wrapped: '.repeat(100)}read-only file system`;
    const events = [
      event('Pod', 'web-2', 'Odd', long),
      event('Pod', 'web-2', 'Pulled', 'fine', { type: 'Normal' }),
      event('Pod', 'web-2', 'Old', 'over', { lastTimestamp: ago(7200) }),
    ];
    const chain = await why(changed(crashed({ message: long }), { events }), {
      logs: async ({ previous }) => (previous ? `one\n${long}\n` : 'new run'),
    });
    expect(chain.evidence).toEqual([
      { subject, kind: 'termination', container: 'db', exitCode: 3, reason: 'Error', message: long, time: ago(10) },
      { subject, kind: 'log', container: 'db', previous: true, lines: ['one', long], earlierErrors: [] },
      { subject, kind: 'event', reason: 'Odd', message: long, count: 1, time: ago(20), deletedPod: false },
    ]);
    expect(printChain(chain, { width: 60, paint: PLAIN }).split(long)).toHaveLength(4);
  });

  it('finds the error above a long stack trace', async () => {
    const log = ['starting', 'java.io.IOException: bad magic', ...Array(50).fill('\tat Error.frame(Main.java:1)')].join(
      '\n',
    );
    const { evidence } = await why(crashed(), { logs: async () => log });
    expect(evidence[1]).toMatchObject({ lines: { length: 20 }, earlierErrors: ['java.io.IOException: bad magic'] });
  });

  it('quotes the previous run of a container that is Ready again', async () => {
    const containerStatuses = [
      {
        name: 'db',
        ready: true,
        restartCount: 1,
        state: { running: {} },
        lastState: { terminated: { ...terminated, finishedAt: ago(7200) } },
      },
    ];
    const chain = await why(changed(healthy(), { pods: [pod(2, { status: { containerStatuses } })] }), {
      logs: async ({ previous }) => `previous: ${previous}`,
    });
    expect(chain.evidence.filter(({ kind }) => kind === 'log')).toMatchObject([{ lines: ['previous: true'] }]);
    expect(chain.headline).toBe('3 of 3 pods ready');
  });

  it.each([
    ['absent', changed(healthy(), {}, ['web-2'])],
    ['brand new', changed(healthy(), { pods: [pod(2, unready(0, { state: {} }))] })],
  ])('quotes the events of earlier pods when the member is %s', async (_, observed) => {
    const events = ['a', 'b'].map((uid) =>
      event('Pod', 'web-2', 'Unheard', 'no GPU', { metadata: { name: uid }, involvedObject: { uid } }),
    );
    const { evidence } = await why(changed(observed, { events }));
    expect(evidence).toMatchObject([{ subject, kind: 'event', message: 'no GPU', count: 2, deletedPod: true }]);
  });

  it('masks the values of the Secrets that the pod uses, in findings and in evidence', async () => {
    const spec = {
      containers: [
        container({
          env: [{ name: 'A', valueFrom: { secretKeyRef: { name: 'a', key: 'k' } } }],
          envFrom: [{ secretRef: { name: 'b' } }],
        }),
      ],
      volumes: [{ name: 'c', projected: { sources: [{ secret: { name: 'c' } }] } }],
    };
    const leak = 'saw value-of-a value-of-b value-of-c';
    const objects = Object.fromEntries(
      ['a', 'b', 'c'].map((name) => [name, { data: { k: btoa(`value-of-${name}`) } }]),
    );
    const observed = changed(crashed({ message: leak }, { spec }), {
      events: [event('Pod', 'web-2', 'Unhealthy', leak)],
    });
    const json = JSON.stringify(await why(observed, { objects, logs: async () => leak }));
    expect(json).toContain('saw *** *** ***');
    expect(json).not.toContain('value-of');
    expect((await why(observed, { forbidden: ['secrets'] })).unseen).toEqual([
      expect.stringContaining('needs get on secrets'),
      expect.stringContaining('Secret a'),
    ]);
  });

  it('says which evidence is forbidden', async () => {
    const chain = await why(crashed(), { forbidden: ['pods/log', 'events', 'nodes/proxy'] });
    expect(chain.evidence.filter(({ kind }) => kind === 'unavailable')).toMatchObject([
      { what: 'log', container: 'db', message: expect.stringContaining('pods/log') },
      { what: 'events' },
    ]);
    expect(chain.unseen).toContainEqual(expect.stringContaining('nodes/proxy'));
  });

  it('gives up on a kubelet that does not respond, and does not ask an unreachable one', async () => {
    const clock = new ManualClock(NOW);
    const hang = (): Promise<string> => new Promise(() => queueMicrotask(() => clock.advance(60_000)));
    expect((await why(crashed(), { clock, logs: hang })).evidence).toContainEqual(
      expect.objectContaining({ kind: 'unavailable', what: 'log' }),
    );
    const lost = await why(changed(crashed(), { nodes: [silent('n2', 600)] }), { logs: async () => 'asked' });
    expect(lost.evidence).toContainEqual(
      expect.objectContaining({ kind: 'unavailable', message: 'node n2 is not ready' }),
    );
  });

  it('reads volume usage from the kubelets', async () => {
    const volume = [
      { name: 'token' },
      { pvcRef: { namespace: 'shop', name: 'data-web-1' }, capacityBytes: 1e10, availableBytes: 0 },
    ];
    const chain = await why(healthy(), { objects: { n1: { pods: [{ volume }] } } });
    expect(chain.findings[0]?.because).toMatchObject([{ reason: 'VolumeFull', params: { claim: 'data-web-1' } }]);
  });

  it('quotes three pods of a workload and counts the others', async () => {
    const pods = [0, 1, 2, 3, 4].map((ordinal) => pod(ordinal, { ...unready(120), spec: { nodeName: 'n0' } }));
    const { evidence } = await why(changed(healthy(), { pods }), { logs: async () => 'waiting' });
    expect(evidence.map((item) => (item.kind === 'unavailable' ? item.message : item.subject.name))).toEqual([
      'web-0',
      'web-1',
      'web-2',
      '2 more pods not shown',
    ]);
  });
});

it('drops the failure to create a pod once every pod exists', async () => {
  const events = [event('StatefulSet', 'web', 'FailedCreate', 'pvc data-web-2 is being deleted')];
  const textOf = (observed: Observed) => JSON.stringify(explain(at('sts/web'), observed, NOW).evidence);
  expect(textOf(changed(healthy(), { events }, ['web-2']))).toContain('FailedCreate');
  expect(textOf(changed(healthy(), { events, pods: [pod(2, unready(120))] }))).not.toContain('FailedCreate');
});
