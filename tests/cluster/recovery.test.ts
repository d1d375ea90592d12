// A command gets SIGKILL at each of its steps, and only the operator is left to bring the database back.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { CONFIG_MAPS, EVENTS, PERSISTENT_VOLUME_CLAIMS } from '../../src/client/resources.ts';
import { DATA_POLICIES } from '../../src/operations/base/data-policy.ts';
import { WATCHED_ANNOTATION } from '../../src/operations/base/watched-journal.ts';
import { bed, client, deleteNamespace, perdureOk, removeOperatorAnd } from '../rig/bed/bed.ts';
import { downSeconds, killPoints, spread, stepsIn } from '../rig/bed/kill-points.ts';
import { reachS3, startS3 } from '../rig/bed/s3.ts';
import { Shop } from '../rig/bed/shop.ts';
import { startCli } from '../rig/cli.ts';
import type { Result } from '../rig/process.ts';
import { until } from '../rig/waiting.ts';

const TIMEOUT_MS = 90 * 60_000;
const CHOSEN_STEPS = new RegExp(process.env.PERDURE_STEPS ?? '');
const MAX_DATABASES = Number(process.env.PERDURE_DATABASES ?? Infinity);

interface Operation {
  readonly name: string;
  /** How many databases share its kill points. */
  readonly databases: number;
  /** Default: those of an undisturbed run. */
  readonly steps?: readonly string[];
  readonly replacesData?: true;
  /** The other databases get no BackupSchedule, because the Jobs of so many would need more than two cores. */
  readonly needsStore?: true;
  command(shop: Shop): Promise<readonly string[]>;
  /** Checks that the command has done its work, and makes the database ready for it again. */
  conclude(shop: Shop, command: readonly string[]): Promise<void>;
}

interface Row {
  readonly operation: string;
  readonly step: string;
  /** What the operator has reported. */
  readonly recovery: string;
  readonly downSeconds: number;
}

const classOf = async ({ namespace }: Shop): Promise<string> =>
  (await client.get({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, 'data-db-0')).spec.storageClassName;

async function newestKeptClaim({ namespace }: Shop): Promise<string> {
  const { items } = await client.list({ ...PERSISTENT_VOLUME_CLAIMS, namespace });
  const kept = items.map(({ metadata }) => metadata).filter(({ name }) => name.endsWith('-old'));
  return kept.sort((a, b) => a.creationTimestamp.localeCompare(b.creationTimestamp)).at(-1).name;
}

async function concludeUpgrade(shop: Shop): Promise<void> {
  expect(await shop.sql('show server_version')).toMatch(/^17\./);
  const kept = (await newestKeptClaim(shop)).replace('data-db-0', 'db');
  await perdureOk('volumes', 'use', kept, '-n', shop.namespace, '--accept', 'later-writes');
}

const UPGRADE = ['upgrade', 'sts/db', '--image', 'postgres:17'];
const OPERATIONS: readonly Operation[] = [
  {
    name: 'move',
    databases: 2,
    command: async (shop) => [
      'move',
      'sts/db',
      '--storage-class',
      (await classOf(shop)) === 'local' ? 'shared' : 'local',
    ],
    conclude: async (shop, command) => expect(await classOf(shop)).toBe(command.at(-1)),
  },
  {
    name: 'restore',
    databases: 2,
    replacesData: true,
    needsStore: true,
    command: async ({ backup, keyFile }) => ['restore', backup, '--in-place', '--key-file', keyFile],
    conclude: async () => {},
  },
  // The backup and the rehearsal take most of an upgrade's time, and leave the database alone.
  { name: 'upgrade', databases: 3, command: async () => [...UPGRADE, '--no-backup'], conclude: concludeUpgrade },
  {
    name: 'rehearsed-upgrade',
    databases: 1,
    needsStore: true,
    // After the backup, in the rehearsal, and in the swap.
    steps: ['POST backups #1', 'POST statefulsets #1', 'DELETE persistentvolumeclaims/data-db-0 #2'],
    command: async () => UPGRADE,
    conclude: concludeUpgrade,
  },
];

const home = mkdtempSync(join(tmpdir(), 'perdure-recovery-'));
const namespacesOf = ({ name, databases }: Operation): readonly string[] =>
  Array.from({ length: databases }, (_, index) => `${name}-${index}`);
const rows: Row[] = [];
let endpoint: string;

const run = ({ namespace }: Shop, command: readonly string[], killedAt = ''): Promise<Result> =>
  startCli([...command, '-n', namespace], {
    preload: 'tests/rig/bed/kill-at-step.mjs',
    env: { KILL_AT_STEP: killedAt },
  }).done;

/** Waits until the operator has nothing left to do, and returns the reason of its last event since that time. */
async function operatorsVerdict({ namespace }: Shop, since: number): Promise<string> {
  await until(`the operator is done with ${namespace}`, async () => {
    const { metadata } = await client.get({ ...DATA_POLICIES, namespace }, 'db');
    return metadata.annotations?.[WATCHED_ANNOTATION] === undefined;
  });
  const { items } = await client.list({ ...EVENTS, namespace }, { fieldSelector: 'involvedObject.kind=StatefulSet' });
  const events = items
    .filter(({ reason }) => ['OperationRecovered', 'RecoveryFailed'].includes(reason))
    .filter(({ lastTimestamp }) => Date.parse(lastTimestamp) >= since)
    .sort((a, b) => a.lastTimestamp.localeCompare(b.lastTimestamp));
  for (const { reason, message } of events) if (reason === 'RecoveryFailed') console.log(`${namespace}: ${message}`);
  return events.at(-1)?.reason ?? 'nothing to do';
}

/** Waits for a new write, and returns the acknowledged writes since that time that the database does not serve. */
async function unserved(shop: Shop, { replacesData }: Operation, since: number): Promise<readonly number[]> {
  await shop.untilWritten(Date.now());
  const acknowledged = await shop.acknowledged(since);
  const served = new Set(await shop.served());
  const missing = acknowledged.filter((at) => !served.has(at));
  const lastReplaced = replacesData && missing.at(-1);
  if (lastReplaced) {
    const restored = [...served].filter((at) => at <= lastReplaced);
    expect(restored, "the backup's rows").toEqual(shop.backedUp);
  } else expect(missing, 'lost writes').toEqual([]);
  return missing;
}

async function expectNoJournal({ namespace }: Shop): Promise<void> {
  const { items } = await client.list({ ...CONFIG_MAPS, namespace });
  expect(items.map(({ metadata }) => metadata.name).filter((name) => /^perdure-(change|restore)-/.test(name))).toEqual(
    [],
  );
}

/** Runs the command undisturbed, and returns where to kill it. */
async function observe(shop: Shop, operation: Operation): Promise<readonly string[]> {
  const command = await operation.command(shop);
  const began = Date.now();
  const { code, output } = await run(shop, command);
  expect(code, output).toBe(0);
  await unserved(shop, operation, began);
  const writes = await shop.acknowledged(began);
  rows.push({ operation: operation.name, step: 'not killed', recovery: '', downSeconds: downSeconds(writes) });
  await operation.conclude(shop, command);
  return killPoints(stepsIn(output), writes);
}

async function killAt(shop: Shop, operation: Operation, step: string): Promise<void> {
  const command = await operation.command(shop);
  const began = Date.now();
  await shop.untilWritten(began);
  const killed = await run(shop, command, step);
  const isKilled = killed.signal === 'SIGKILL';
  // A write that only repairs a race with a controller does not occur in every run.
  if (!isKilled) expect(killed.code, killed.output).toBe(0);

  const recovery = isKilled ? await operatorsVerdict(shop, Date.now()) : 'step did not occur';
  expect(recovery).not.toBe('RecoveryFailed');
  const replaced = await unserved(shop, operation, began);
  const row = { operation: operation.name, step, recovery, downSeconds: downSeconds(await shop.acknowledged(began)) };
  rows.push(row);
  console.log(`${shop.namespace}: ${lineOf(row)}`);

  if (isKilled) {
    const rerun = await run(shop, command);
    expect(rerun.code, rerun.output).toBe(0);
  }
  await expectNoJournal(shop);
  const missing = await unserved(shop, operation, began);
  if (operation.replacesData) expect(missing.length, 'the restore has replaced the data').toBeGreaterThan(0);
  if (replaced.length > 0) {
    expect(missing, 'the rerun keeps the writes to the restored data').toEqual(replaced);
    const kept = new Set(await shop.rowsOn(await newestKeptClaim(shop)));
    const lost = replaced.filter((at) => !kept.has(at));
    expect(lost, 'writes that are not on the kept volume').toEqual([]);
  }
  await operation.conclude(shop, command);
}

/** Takes steps off the list until it is empty, or one fails. The other databases then get the rest. */
async function workOff(shop: Shop, operation: Operation, steps: string[]): Promise<void> {
  for (let step = steps.shift(); step !== undefined; step = steps.shift())
    await killAt(shop, operation, step).catch(async (cause: Error) => {
      const state = await shop.kube.ok(['get', 'sts,pods,pvc,configmaps']);
      const message = `${shop.namespace}, killed after ${step}: ${cause.message}\n${state}`;
      console.error(message);
      throw new Error(message, { cause });
    });
}

const lineOf = ({ operation, step, recovery, downSeconds }: Row): string =>
  `| ${operation} | ${step} | ${recovery} | ${Math.round(downSeconds)} s |`;

function printTable(): void {
  const ordered = OPERATIONS.flatMap(({ name }) => rows.filter(({ operation }) => operation === name));
  console.log(
    ['| command | killed after | operator | downtime |', '|---|---|---|--:|', ...ordered.map(lineOf)].join('\n'),
  );
  const longest = rows.toSorted((a, b) => a.downSeconds - b.downSeconds).at(-1);
  if (longest !== undefined) console.log(`The longest downtime: ${lineOf(longest)}`);
}

const removeAll = (): Promise<void> => removeOperatorAnd(OPERATIONS.flatMap(namespacesOf));

beforeAll(async () => {
  await bed('uninstall-operator');
  await removeAll();
  await Promise.all([startS3('s3'), perdureOk('operator', 'install', '--base-image', 'node:22-slim')]);
  endpoint = await reachS3('s3');
  vi.stubEnv('AWS_CA_BUNDLE', '');
});
afterAll(async () => {
  printTable();
  await removeAll();
  await deleteNamespace('s3');
  rmSync(home, { recursive: true });
});

it.concurrent.for(OPERATIONS)('PostgreSQL serves again with every write, wherever $name is killed', {
  timeout: TIMEOUT_MS,
}, async (operation) => {
  const shops = namespacesOf(operation)
    .slice(0, MAX_DATABASES)
    .map((namespace) => new Shop(namespace, home));
  const opened = shops.map((shop) => shop.open(operation.needsStore && endpoint));
  const observed = opened[0].then(() => operation.steps ?? observe(shops[0], operation));
  const [points] = await Promise.all([observed, ...opened]);
  const steps = spread(points.filter((step) => CHOSEN_STEPS.test(step)));
  console.log(`${operation.name} is killed at ${steps.length} steps`);
  const outcomes = await Promise.allSettled(shops.map((shop) => workOff(shop, operation, steps)));
  const failures = outcomes.flatMap((each) => (each.status === 'rejected' ? each.reason.message : []));
  expect(failures).toEqual([]);
  const missed = rows.filter((row) => row.operation === operation.name && row.recovery === 'step did not occur');
  expect(missed.length, 'steps that did not occur again').toBeLessThanOrEqual(points.length / 10);
});
