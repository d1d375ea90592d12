import { join } from 'node:path';
import { expect } from 'vitest';
import { fromConda } from '../rig/images/releases.ts';
import { startClient } from '../rig/install.ts';
import { describeFaults, type FaultTrial, type Move } from '../rig/trials/fault-trial.ts';
import { imageOf } from '../rig/trials/trial.ts';
import type { TrialSet } from '../rig/trials/trial-set.ts';
import { retry, until } from '../rig/waiting.ts';

/** Each group has keys in all slots, and as many in a single slot. */
const GROUPS = 64;
const KEYS = 1500;
const ADDED = ['db-6', 'db-7'];

/** Runs Lua for each key. A master refuses the keys of the others. */
const forEachKey = (body: string): string => `local found = 0 for n = 1, ${KEYS} do
  for _, key in ipairs({'{' .. ARGV[1] .. '} ' .. n, ARGV[1] .. ' ' .. n}) do ${body} end end return found`;
const FILL = forEachKey(`redis.pcall('SET', key, n)`);
const COUNT = forEachKey(`if redis.pcall('GET', key) == tostring(n) then found = found + 1 end`);
/** These keys expire or are deleted during the moves, which must not stop for that. */
const FILL_DOOMED = `for n = 1, 200 do local id = ARGV[1] * 200 + n
  redis.pcall('SET', 'expiring' .. id, n, 'PX', id * 150) redis.pcall('SET', 'deleted' .. id, n) end`;
const DELETE = 'shuf -i 200-13000 | while read n; do echo DEL deleted$n; sleep 0.2; done | redis-cli -c -h db';

const cli = (t: TrialSet, pod: string, ...words: string[]) => t.exec(pod, ['redis-cli', ...words]);
const names = async (t: TrialSet): Promise<string[]> => (await t.pods()).map(({ metadata }) => metadata.name);

/** The sum of a script's results for all groups on all masters. */
async function onMasters(t: TrialSet, lua: string): Promise<number> {
  const script = `[ "$(redis-cli ROLE | head -n 1)" != master ] || for group in $(seq ${GROUPS}); do redis-cli EVAL "$0" 0 $group; done`;
  let sum = 0;
  for (const pod of await names(t))
    for (const line of (await t.exec(pod, ['sh', '-c', script, lua])).split('\n')) sum += Number(line);
  return sum;
}

/** Prints the view of an added member as soon as it has an open slot other than $0. */
const AWAIT_MOVE = String.raw`for _ in $(seq 30); do
  for host; do
    view=$(timeout 2 redis-cli -h $host CLUSTER NODES)
    if echo "$view" | grep 'myself,master.*\[' | grep -qv "\[$0-"; then echo "$view"; exit; fi
  done
  sleep 0.1
done`;

/** The slot that the last fault has left open, which does not show that the move goes on. */
let interrupted = 'none';

async function moving(t: TrialSet): Promise<Move | undefined> {
  const pods = await t.pods();
  const hosts = pods
    .filter(({ metadata }) => ADDED.includes(metadata.name))
    .flatMap(({ status }) => status.podIP ?? []);
  const lines = (await t.exec('db-0', ['sh', '-c', AWAIT_MOVE, interrupted, ...hosts])).split('\n');
  const own = lines.find((line) => line.includes('myself'));
  const [, what, arrow, id] = /\[(\d+)-([<>])-(\w+)\]/.exec(own) ?? [];
  // The next fault must be noticed by itself.
  const missesMember = lines.some((line) => line.includes('fail'));
  if (what === undefined || missesMember) return undefined;
  const podIn = (line: string) => pods.find(({ status }) => line.includes(` ${status.podIP}:`)).metadata.name;
  const other = podIn(lines.find((line) => line.startsWith(id)));
  return arrow === '>' ? { from: podIn(own), to: other, what } : { from: other, to: podIn(own), what };
}

/** The source keeps its copy until the batch is safe, and the target has an open slot for most of a batch. */
async function isUnfinished(t: TrialSet, { what }: Move, survivor: string): Promise<boolean> {
  const seen = await t.sh(survivor, 'ls /data; redis-cli CLUSTER NODES');
  const [, open] = /myself.*\[(\d+)/.exec(seen) ?? [];
  interrupted = open ?? what;
  return open !== undefined || /^perdure-moving-keys$/m.test(seen);
}

/** Answers the hold as a person would who prefers a revived key to a lost one. */
async function putBackDoubtfulKeys(t: TrialSet) {
  const { action, scaleUp } = await t.status();
  const { reason, params } = (action ?? scaleUp?.action)?.progress ?? {};
  if (reason !== 'MovedKeysInDoubt') return;
  await t.exec(params.member, ['sh', '-c', `[ ! -e ${params.path}/put-back ] && touch ${params.path}/put-back`]);
  console.log(`held for ${params.absent} absent keys`);
}

async function expectData(t: TrialSet) {
  for (const pod of await names(t)) expect(await cli(t, pod, 'CLUSTER', 'INFO')).toContain('cluster_state:ok');
  expect(await onMasters(t, COUNT)).toBe(2 * GROUPS * KEYS);
}

const EVICT_FIRST_KEYS = `until [ "$(redis-cli DBSIZE)" -gt 100 ]; do sleep 0.05; done
redis-cli CONFIG SET maxmemory-policy allkeys-random maxmemory $(redis-cli INFO memory | sed -n 's/^used_memory:\\([0-9]*\\).*/\\1/p')`;

async function stopsAtShortfall(t: TrialSet) {
  await t.scale(8);
  await Promise.all(ADDED.map((pod) => retry(`${pod} evicts`, () => t.exec(pod, ['sh', '-c', EVICT_FIRST_KEYS]))));
  const { params } = await until('the move stops', async () => {
    const { phase, scaleUp } = await t.status();
    return phase === 'Held' && scaleUp.action.progress.reason === 'MovedKeysMissing' && scaleUp.action.progress;
  });
  expect(await onMasters(t, COUNT)).toBeLessThan(2 * GROUPS * KEYS);
  for (const pod of ADDED) await cli(t, pod, 'CONFIG', 'SET', 'maxmemory', '0');
  await t.exec(params.member, ['touch', `${params.path}/put-back`]);
  await t.settled();
  await expectData(t);
}

async function prepare(t: TrialSet) {
  const addresses = (await t.pods()).map(({ status }) => `${status.podIP}:6379`);
  await cli(t, 'db-0', '--cluster', 'create', ...addresses, '--cluster-replicas', '1', '--cluster-yes');
  await t.settled();
  await onMasters(t, FILL);
  await onMasters(t, FILL_DOOMED);
  await t.settled();
  for (const pod of await names(t))
    await retry(`${pod} saves`, async () => expect(await cli(t, pod, 'SAVE')).toMatch(/^OK/));
}

async function startDeleting(t: TrialSet) {
  const { image, env } = (await t.pod('db-0')).spec.containers[0];
  const containers = [{ name: 'deleter', image, env, command: ['sh', '-c', DELETE] }];
  await startClient(t.kube, { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'deleter' }, spec: { containers } });
}

const trial: FaultTrial = {
  profile: 'redis-cluster',
  name: 'db',
  manifests: [join(import.meta.dirname, 'faults/redis-cluster.yaml')],
  images: [],
  sizes: [6, 8],
  members: 8,
  directions: ['up', 'down'],
  prepare,
  moving,
  isUnfinished,
  hasNoticed: async (t, _, witness) => /\bfail\b(?!\?)/.test(await cli(t, witness, 'CLUSTER', 'NODES')),
  expectData,
};

describeFaults({ ...trial, variant: 'append-only' });

describeFaults({
  ...trial,
  variant: 'snapshots',
  adapt({ kind, spec }) {
    if (kind !== 'StatefulSet') return;
    const { command } = spec.template.spec.containers[0];
    command[2] = command[2].replace('--appendonly yes', '--appendonly no --save 3600 1');
  },
});

describeFaults({
  ...trial,
  variant: 'Valkey, while clients delete',
  images: [imageOf('valkey/valkey:9.1.0', fromConda('valkey-server=9.1.0', 'valkey-server'))],
  adapt({ kind, spec }) {
    if (kind !== 'StatefulSet') return;
    const [container] = spec.template.spec.containers;
    container.image = 'valkey/valkey:9.1.0';
    container.command[2] = container.command[2].replaceAll(/redis-(server|check)/g, 'valkey-$1');
  },
  prepare: (t) => prepare(t).then(() => startDeleting(t)),
  moving: (t) => putBackDoubtfulKeys(t).then(() => moving(t)),
  extra: { 'stops when a batch has lost keys, and puts them back on request': stopsAtShortfall },
});
