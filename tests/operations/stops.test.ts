// How the stop of a whole workload is judged, and what the final check sees of a Service's ports.
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { contextOf } from '../../src/operations/base/context.ts';
import { confirmServing } from '../../src/operations/custody/swap/confirm.ts';
import { stopWorkload } from '../../src/operations/custody/swap/stop.ts';
import { PROFILES } from '../../src/operations/databases/index.ts';
import { recreate } from '../../src/operations/index.ts';
import { END_OF_OUTPUT } from '../../src/operations/members/transport.ts';
import { resources, startCluster, type TestCluster } from '../../src/testing/index.ts';
import { intercepted } from '../rig/simulated/interrupt.ts';
import { firstValues, service, statefulSet, storageClass } from '../sequences/chart.ts';
import { useModelProfile } from '../sequences/containers.ts';

const namespace = 'default';
const PODS = { ...resources.PODS, namespace };
const SETS = { ...resources.STATEFUL_SETS, namespace };

let cluster: TestCluster;
beforeEach(async () => {
  cluster = await startCluster({ nodes: 1 });
});
afterEach(() => cluster.stop());

function manifestOf(engine: string, annotations = {}) {
  const set = statefulSet('db', firstValues({ engine, replicas: 1 }), { engine });
  // A simulated pod gets a final status only if it has a finalizer.
  Object.assign(set.spec.template.metadata, { annotations, finalizers: engine === 'files' ? [] : ['example.com/a'] });
  set.spec.template.spec.containers[0].env = [];
  return set;
}

async function install(engine: string, annotations = {}) {
  const profile = PROFILES.find(({ name }) => name === engine) ?? {};
  const original = { ...profile };
  onTestFinished(() => {
    for (const key of Object.keys(profile)) delete profile[key];
    Object.assign(profile, original);
  });
  useModelProfile({ engine });
  for (const each of [storageClass('fast'), service('db', 'app'), manifestOf(engine, annotations)])
    await cluster.apply(each);
  await cluster.waitFor(SETS, 'db', ({ status }) => status.readyReplicas === 1);
  return cluster.client.get(SETS, 'db');
}

const answering = (answer, mayWatch = true) =>
  intercepted((call, verb, args) => {
    if (verb === 'watch' && !mayWatch) {
      args[2].onEnd(new Error('forbidden'));
      return () => {};
    }
    if (verb !== 'exec') return call();
    const [{ command }, { output }] = args;
    const end = command.join().includes(END_OF_OUTPUT) ? END_OF_OUTPUT : '';
    return answer(command).then((text) => void output.write(text + end));
  });

describe('stopping a workload', () => {
  const KILLED = { 'simulate.perdure.dev/ignore-sigterm': 'true' };
  const ANSWERS = {
    status: JSON.stringify({ role: 'leader', term: 1, received: 9, applied: 9 }),
    'before-stop': '/data/pid\nits unlogged tables\n',
    flush: 'saved',
  };
  /** Removes a pod that has ended before a list can show it. */
  const tooLate = (context) =>
    intercepted((call, verb, [{ resource }]) => {
      if (verb !== 'list' || resource !== 'pods') return call();
      return call().then(async (list) => {
        if (!list.items[0]?.status.containerStatuses[0].state.terminated) return list;
        await context.client.delete(PODS, 'db-0', { gracePeriodSeconds: 0 });
        await context.client.patch(PODS, 'db-0', 'merge', { metadata: { finalizers: null } });
        return call();
      });
    })(context);
  const stop = (set, { answers = {}, mayWatch = true, accepted = [], ...options } = {}) =>
    cluster.operate(async (given) => {
      const members = answering(async (command) => ({ ...ANSWERS, ...answers })[command.at(-1)] ?? '', mayWatch);
      const context = { ...contextOf(members(tooLate(given))), accepted, holdsLock: () => true };
      await stopWorkload(context, namespace, set, options);
      return context.warnings.join();
    });

  it.each(['postgresql', 'redis'])('sees that %s stopped cleanly, although its pod is gone at once', async (engine) => {
    expect(await stop(await install(engine), { needsData: true })).toBe('');
  });

  it('does not take an unseen stop for a clean one', async () => {
    expect(await stop(await install('postgresql'), { mayWatch: false })).toMatch(/not known how db-0 stopped/);
  });

  it('warns of a Redis that took writes after its save, and was killed', async () => {
    expect(await stop(await install('redis', KILLED))).toMatch(/exit code 137.*writes since it was saved/);
  });

  it.each([
    ['redis', { flush: 'sealed' }],
    ['postgresql', { 'before-stop': '/data/pid\n' }],
  ])('ignores the kill of a %s with nothing at stake', async (engine, answers) => {
    expect(await stop(await install(engine, KILLED), { answers, needsData: true })).toBe('');
  });

  it('fails after a crash if the data is still needed', async () => {
    const stopping = stop(await install('postgresql', KILLED), { needsData: true });
    await expect(stopping).rejects.toThrow(/unlogged tables.*--accept volatile-data/);
  });

  it.each([{}, { needsData: true, accepted: ['volatile-data'] }])('only warns of a crash with %j', async (options) => {
    expect(await stop(await install('postgresql', KILLED), options)).toContain('unlogged tables');
  });
});

describe("a Service's port", () => {
  const table = (address: string) => `sl local_address rem_address st\n 0: ${address}:1538 00000000:0000 0A 0\n`;
  const [ANY, LOOPBACK] = [table('00000000'), table('0100007F')];
  /** The member prints these socket tables in turn, and then repeats the last. */
  const listening = (...tables: string[]) =>
    answering(async (command) => {
      if (!command.join().includes('/proc/net/tcp')) return '';
      return tables.length > 1 ? tables.shift() : tables[0];
    });
  const restart = (...tables: string[]) => install('files').then(() => rerun(...tables));
  function rerun(...tables: string[]) {
    const manifest = manifestOf('files', { edition: '2' });
    manifest.spec.podManagementPolicy = 'Parallel';
    return cluster.operate((context) =>
      recreate({ namespace, name: 'db', manifest, timeoutMs: 60_000 }, listening(...tables)(context)),
    );
  }

  it('fails a change that closes it, even if it then becomes unreadable', async () => {
    await expect(restart(ANY, LOOPBACK, '')).rejects.toThrow(/Service db.*db-0 does not listen on port 5432/);
  });

  it('is checked on each member before the next one restarts', async () => {
    await install('files');
    await cluster.client.patch(SETS, 'db', 'merge', { spec: { replicas: 2 } });
    await cluster.waitFor(SETS, 'db', ({ status }) => status.readyReplicas === 2);
    const uidOfFirst = async () => (await cluster.client.get(PODS, 'db-0')).metadata.uid;
    const [before, manifest] = [await uidOfFirst(), manifestOf('files', { edition: '2' })];
    Object.assign(manifest.spec, { replicas: 2, podManagementPolicy: 'Parallel' });
    const change = cluster.operate((context) =>
      recreate({ namespace, name: 'db', manifest, timeoutMs: 60_000 }, listening(ANY, ANY, LOOPBACK)(context)),
    );
    await expect(change).rejects.toThrow('does not listen');
    expect(await uidOfFirst()).toBe(before);
  });

  it('fails each rerun of that change, until it is open again', async () => {
    await expect(restart(ANY, LOOPBACK)).rejects.toThrow('does not listen');
    await expect(rerun(LOOPBACK)).rejects.toThrow('does not listen');
    await expect(rerun(LOOPBACK)).rejects.toThrow('does not listen');
    expect((await rerun(ANY)).done).toBe(true);
    expect((await rerun(LOOPBACK)).done).toBe(true);
  });

  it.each([
    ['opens late', [ANY, LOOPBACK, ANY]],
    ['was closed before', [LOOPBACK]],
    ['was never readable', ['']],
  ])('passes if it %s', async (_, tables) => {
    expect((await restart(...tables)).warnings.join()).not.toContain('Service');
  });

  it('is a warning if it can no longer be read', async () => {
    expect((await restart(ANY, '')).warnings.join()).toContain('not known whether Service db');
  });

  it.each([
    ['is closed', [LOOPBACK], 1],
    ['opens late', [LOOPBACK, ANY], 0],
    ['is unreadable', [''], 0],
  ])('is judged after a restore if it %s', async (_, tables, warnings) => {
    const set = { ...(await install('files')), metadata: { namespace, name: 'db' } };
    await cluster.operate(async (given) => {
      const context = contextOf(listening(...tables)(given));
      expect(await confirmServing(context, set)).toBeUndefined();
      expect(context.warnings).toHaveLength(warnings);
    });
  });
});
