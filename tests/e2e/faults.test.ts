import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { PODS, SERVICES } from '../../src/client/resources.ts';
import { type InjectedFault, startThrowaway, type ThrowawayCluster } from '../../src/testing/index.ts';
import { noLoopDevices } from '../rig/host/loop-devices.ts';
import { FaultPods, PORT } from '../rig/pods/fault-pods.ts';
import { until } from '../rig/waiting.ts';

const why = noLoopDevices();
const codes = ({ evidence }: InjectedFault): string[] => [...new Set(evidence.map(({ code }) => code))].sort();
/** How long a test waits for an answer that must not come. */
const SILENCE_S = 0.7;
const API =
  'exec 3<>/dev/tcp/$KUBERNETES_SERVICE_HOST/443 && printf "GET / HTTP/1.0\\r\\n\\r\\n" >&3 && { cat <&3; true; }';
const DNS = 'getent ahostsv4 b.default.svc.cluster.local.';

describe.skipIf(why !== null)(`real faults, as pods see them${why === null ? '' : ` (${why})`}`, () => {
  let cluster: ThrowawayCluster;
  let pods: FaultPods;
  const service = async (name: string): Promise<string> =>
    (await cluster.client.get({ ...SERVICES, namespace: 'default' }, name)).spec.clusterIP;
  const heal = ({ id }: InjectedFault) => cluster.faults.heal(id);

  beforeAll(async () => {
    // A busy host must not make nodes unready.
    cluster = await startThrowaway({ timings: { nodeLeaseMs: 40_000, nodeMonitorGraceMs: 300_000 } });
    pods = new FaultPods(cluster);
    await pods.start({ a: 'node-1', a2: 'node-1', b: 'node-2', c: 'node-3' });
  });
  afterEach(() => cluster.faults.healAll().then(() => undefined));
  afterAll(() => cluster?.stop());

  it('isolates a pod from pods, Services, DNS and the API, and heals open connections', async () => {
    const [a, b, serviceA, serviceB] = [await pods.ip('a'), await pods.ip('b'), await service('a'), await service('b')];
    const open = await Promise.all([
      pods.connect('a', serviceB, 'out'),
      pods.connect('b', serviceA, 'in'),
      pods.connect('b', a, 'direct'),
    ]);
    const reached = (seconds: number) =>
      Promise.all([
        ...[b, serviceB].map((host) => pods.echoes('a', host, seconds)),
        ...[a, serviceA].map((host) => pods.echoes('b', host, seconds)),
        ...[API, DNS].map((script) => pods.succeeds('a', script, seconds)),
      ]);
    const fault = await pods.inject({ kind: 'partition', target: { pods: ['a'] } });
    expect(codes(fault)).toEqual(['ConnectionsStalled', 'ProbeDropped']);
    for (const connection of open) connection.send('during');
    expect(await reached(SILENCE_S)).not.toContain(true);
    expect(await pods.echoes('c', serviceB)).toBe(true);
    expect(open.map(({ heard }) => heard.length)).toEqual([1, 1, 1]);

    expect(codes(await heal(fault))).toContain('PacketsDropped');
    expect(await reached(20)).not.toContain(false);
    await until('the open connections continue', () => open.every(({ heard }) => heard.at(-1) === 'during'));
    for (const connection of open) connection.close();
  });

  it('drops one direction only, also through Services', async () => {
    const hosts = { a: [await pods.ip('a'), await service('a')], b: [await pods.ip('b'), await service('b')] };
    await pods.inject({ kind: 'partition', target: { pods: ['a'] }, from: { zones: ['b'] }, direction: 'inbound' });
    const send = (from: string, to: readonly string[]) =>
      pods.sh(from, to.map((host, index) => `echo ${from}${index} >/dev/udp/${host}/${PORT}`).join(';'));
    await send('b', hosts.a);
    await Promise.all([send('a', hosts.b), send('c', hosts.a)]);
    const got = async (pod: string) =>
      (await pods.log(pod))
        .match(/(?<=udp )\w+/g)
        ?.sort()
        .join();
    await until(
      'the other datagrams arrive',
      async () => (await got('b')) === 'a0,a1' && (await got('a'))?.endsWith('c0,c1'),
    );
    expect(await got('a')).toBe('c0,c1');
    expect(await pods.succeeds('a', DNS, 20)).toBe(true);
  });

  it('isolates a zone with its agent, and lets its pods reach each other', async () => {
    const fault = await pods.inject({ kind: 'partition', target: { zones: ['a'] } });
    expect(fault.pods).toEqual(['default/a', 'default/a2']);
    expect(codes(fault)).toContain('AgentDisconnected');
    expect(await pods.echoes('a', await service('a2'))).toBe(true);
    expect(await pods.echoes('a2', await service('c'), SILENCE_S)).toBe(false);
    const exec = () => cluster.client.exec({ namespace: 'default', pod: 'a', container: 'main', command: ['true'] });
    await expect(exec()).rejects.toThrow();
    await heal(fault);
    await exec();
  });

  it('keeps a pod isolated when it is replaced', async () => {
    await pods.inject({ kind: 'partition', target: { pods: ['a2'] } });
    const at = { ...PODS, namespace: 'default' };
    await cluster.client.delete(at, 'a2');
    await until('a2 is gone', async () => (await cluster.client.list(at)).items.length === 3);
    await pods.start({ a2: 'node-1' });
    expect(await pods.echoes('a2', await pods.ip('b'), SILENCE_S)).toBe(false);
  });

  it('delays and loses packets', async () => {
    const slow = await pods.inject({ kind: 'delay', target: { nodes: ['node-1'] }, delayMs: 100 });
    expect(codes(slow)).toEqual(['ProbeDelayed']);
    // A handshake and an echo are two round trips, which no host can make in less than 0.4 s.
    expect(await pods.echoMs('b', await pods.ip('a'))).toBeGreaterThanOrEqual(400);
    expect(await pods.echoes('b', await service('a'))).toBe(true);
    const second = await cluster.faults.inject({ kind: 'delay', target: { pods: ['a'] }, delayMs: 5 });
    expect(second).toMatchObject({ status: 'not-run', reason: { code: 'Conflict' } });
    await heal(slow);

    await pods.inject({ kind: 'packet-loss', target: { pods: ['c'] }, percent: 50 });
    await pods.sh('b', `for i in {1..200}; do echo lossy >/dev/udp/${await pods.ip('c')}/${PORT}; done`);
    await cluster.faults.healAll();
    await until('the last datagram arrives', async () => {
      await pods.sh('b', `echo last >/dev/udp/${await pods.ip('c')}/${PORT}`);
      return (await pods.log('c')).includes('udp last');
    });
    const arrived = (await pods.log('c')).match(/lossy/g)?.length ?? 0;
    expect(Math.abs(arrived - 100)).toBeLessThan(50);
    expect(await pods.echoes('b', await pods.ip('a'))).toBe(true);
  });

  it('pauses and kills processes', async () => {
    const c = await pods.ip('c');
    const paused = await pods.inject({ kind: 'pause', target: { pods: ['c'] } });
    expect([codes(paused), await pods.echoes('b', c, SILENCE_S)]).toEqual([['ProcessesStopped'], false]);
    await heal(paused);
    expect(await pods.echoes('b', c)).toBe(true);
    expect(codes(await pods.inject({ kind: 'kill', target: { zones: ['c'] } }))).toEqual(['ProcessesGone']);
    await until(
      'c was killed',
      async () => (await pods.get('c')).status.containerStatuses[0].lastState.terminated?.exitCode === 137,
    );
    await pods.serving('c');
  });

  it('fills, stalls and slows a disk', async () => {
    const write = (count: number) => `dd if=/dev/zero of=/data/file bs=64k count=${count} oflag=dsync`;
    const target = { pods: ['b'] };
    const full = await pods.inject({ kind: 'disk-full', target });
    await expect(pods.sh('b', write(1))).rejects.toThrow('No space left on device');
    expect(await cluster.faults.inject({ kind: 'power-off', target: { zones: ['b'] } })).toMatchObject({
      reason: { code: 'Conflict' },
    });
    await heal(full);
    await until('there is space again', () => pods.succeeds('b', write(100), 30));

    const stalled = await pods.inject({ kind: 'disk-stall', target });
    const blocked = pods.sh('b', write(1)).then(() => 'written');
    expect(await Promise.race([blocked, pods.sh('b', `sleep ${SILENCE_S}; echo waiting`)])).toBe('waiting');
    await heal(stalled);
    await blocked;

    const slow = await pods.inject({ kind: 'disk-slow', target, iops: 10 });
    // The limit reaches the shell within its first half second.
    expect(await pods.succeeds('b', `sleep 0.5; ${write(100)}`, 2)).toBe(false);
    await heal(slow);
    expect([full, stalled, slow].flatMap(codes)).toEqual(['WriteRefused', 'WriteBlocked', 'WriteSlowed']);
  });

  it('loses unsynced writes in a power cut, and tells peers nothing', async () => {
    const incoming = await Promise.all([
      pods.connect('b', await pods.ip('a'), 'direct'),
      pods.connect('b', await service('a'), 'proxied'),
    ]);
    await pods.connect('a', await service('b'), 'outgoing');
    await pods.sh('a', 'echo flushed >/data/flushed');
    await cluster.flush();
    await pods.sh('a', 'echo synced >/data/synced; sync /data/synced /data; echo unsynced >/data/unsynced');
    const cut = await pods.inject({ kind: 'power-off', target: { zones: ['a', 'c'] } });
    expect(codes(cut)).toEqual(['AgentDisconnected', 'FileSystemShutDown', 'ProcessesGone', 'UnsyncedWriteLost']);
    expect(await pods.echoes('b', await service('b'))).toBe(true);
    expect(incoming.map(({ heard }) => heard)).toEqual([['direct'], ['proxied']]);
    expect(await pods.log('b')).not.toContain('closed outgoing');

    await heal(cut);
    await pods.serving('a');
    expect(await pods.sh('a', 'cat /data/* /data/.[!.]* 2>/dev/null; true')).toBe('flushed\nsynced');
  });

  it('rejects an unknown target, and a caller who is not an administrator', async () => {
    await expect(cluster.faults.inject({ kind: 'kill', target: { pods: ['nobody'] } })).rejects.toMatchObject({
      code: 400,
    });
    const post = `process.env.NODE_TLS_REJECT_UNAUTHORIZED = 0;
      const token = require("fs").readFileSync("/var/run/secrets/kubernetes.io/serviceaccount/token");
      fetch("https://kubernetes.default/perdure/faults", { method: "POST", headers: { authorization: "Bearer " + token }, body: "{}" })
        .then(({ status }) => console.log(status));`;
    expect(await pods.sh('b', `node -e '${post}'`)).toBe('403');
  });
});
