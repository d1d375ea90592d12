// The steps of a password rotation. Each step first checks what is left to do, so every step can safely be repeated.

import { rfc3339 } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { ENGINES } from '../../accounts/engines.ts';
import { whyNotFollowing } from '../../accounts/monitor-reports.ts';
import { ACCEPTS, acceptsNew, parseReport } from '../../accounts/reports.ts';
import { holdersOf, keyText, readSources, valuesIn } from '../../accounts/sources.ts';
import { OperationError } from '../../base/context.ts';
import type { Run } from '../change.ts';
import { saveDetails } from '../change-record.ts';
import { whyNotBack } from '../gate/judge.ts';
import type { View } from '../gate/view.ts';
import { waitUntil } from '../wait.ts';
import { inspectMonitors, type Monitor } from './monitors.ts';
import { whyExpired } from './obstacles.ts';
import {
  allSetsOf,
  deleteRecord,
  encoded,
  passwordIn,
  type Rotation,
  readSecret,
  secretsOf,
  updateRecord,
} from './record.ts';
import { type Inspected, inspect, leaderHasChanged, ServerError, serversOf, viewsOf } from './servers.ts';
import { rewrittenUrls } from './urls.ts';

const asObstacle = (error: unknown) => (error instanceof ServerError ? error.message : Promise.reject(error));

async function untilAll(
  run: Run,
  rotation: Rotation,
  what: string,
  holds: (server: Inspected) => boolean,
): Promise<readonly Inspected[]> {
  let servers: readonly Inspected[] = [];
  await waitUntil(run, `every member ${what}`, () =>
    inspect(run, rotation).then((found) => {
      servers = found;
      const other = found.find((server) => !holds(server));
      if (other !== undefined) return whyExpired(found, rotation) ?? `${other.name} ${ACCEPTS[other.accepts]}`;
      return found.some(({ isWritable }) => isWritable) ? null : 'no member is the leader';
    }, asObstacle),
  );
  return servers;
}

/** Waits until all monitors answer, and `obstacle` finds nothing in any of them. */
async function untilMonitors(
  run: Run,
  rotation: Rotation,
  what: string,
  obstacle: (monitors: readonly Monitor[]) => Promise<string | undefined> | string | undefined = () => undefined,
): Promise<readonly Monitor[]> {
  let monitors: readonly Monitor[] = [];
  if (rotation.monitors === undefined) return monitors;
  const check = async (): Promise<string | null> => {
    monitors = await inspectMonitors(run, rotation);
    return (await obstacle(monitors)) ?? null;
  };
  await waitUntil(run, `every Sentinel ${what}`, () => check().catch(asObstacle));
  return monitors;
}

function whyNotAccepting(monitors: readonly Monitor[], ...wanted: readonly Monitor['accepts'][]): string | undefined {
  const other = monitors.find(({ accepts }) => accepts !== undefined && !wanted.includes(accepts));
  return other && `${other.name} ${ACCEPTS[other.accepts!]}`;
}

async function whyNotLoggedIn(run: Run, rotation: Rotation, monitors: readonly Monitor[]): Promise<string | undefined> {
  const servers = await inspect(run, rotation);
  return monitors.flatMap((each) => whyNotFollowing(each, servers) ?? [])[0];
}

/** Monitors log in to each other, so all of them accept the new password before any uses it. */
async function moveMonitors(run: Run, rotation: Rotation): Promise<void> {
  let monitors = await untilMonitors(run, rotation, 'answers');
  for (const { accepts, call } of monitors) if (accepts === 'old') await call('add');
  const whyNotAll = (found: readonly Monitor[]) => whyNotAccepting(found, 'new', 'both');
  if (whyNotAll(monitors) !== undefined)
    monitors = await untilMonitors(run, rotation, 'accepts the new password', whyNotAll);
  for (const { call } of monitors) await call('follow');
  await untilMonitors(run, rotation, 'logs in with the new password', (found) => whyNotLoggedIn(run, rotation, found));
}

export const whyNotHealthy = (views: readonly View[]): string | undefined =>
  views.flatMap(({ snapshot }) => snapshot.facts.members.flatMap((each) => whyNotBack(each, snapshot) ?? []))[0]
    ?.message;

async function addOnLeaders(run: Run, rotation: Rotation): Promise<void> {
  // A repair may replace a password that is no longer known.
  const mayReset = rotation.isRecovery === true && ENGINES.get(rotation.profile)?.overlap === 'none';
  const lacksNew = ({ accepts }: Inspected): boolean => accepts === 'old' || (mayReset && accepts === 'neither');
  const servers = await untilAll(run, rotation, 'accepts a login', (each) => lacksNew(each) || acceptsNew(each));
  // Skip servers that already have the new password. MySQL keeps only two passwords, so adding the new password twice
  // would drop the old password.
  for (const { name, call } of servers.filter((each) => each.isWritable && lacksNew(each))) {
    await call('add');
    const report = parseReport(await call('inspect'));
    if (report === null || !acceptsNew(report)) throw new ServerError(`${name} does not accept the new password`);
  }
}

export async function addPassword(run: Run, rotation: Rotation): Promise<void> {
  await addOnLeaders(run, rotation);
  for (const server of await untilAll(run, rotation, 'accepts the new password', acceptsNew)) {
    if (server.follows) await server.call('follow');
    if (rotation.monitors !== undefined) await server.call('persist');
  }
  await moveMonitors(run, rotation);
}

/** @throws OperationError unless the user's Secret has one of these passwords */
export async function expectInSecret(
  run: Run,
  { secret }: Rotation,
  ...passwords: readonly string[]
): Promise<KubeObject> {
  const object = await readSecret(run, secret);
  if (passwords.includes(passwordIn(object, secret))) return object;
  throw new OperationError(`another client has changed ${keyText(secret)} during the rotation`);
}

export function patchSecret(run: Run, rotation: Rotation, object: KubeObject, dryRun = false): Promise<unknown> {
  const { name, key } = rotation.secret;
  const entries = Object.entries({ ...rewrittenUrls(object, rotation), [key]: rotation.new });
  const data = Object.fromEntries(entries.map(([each, text]) => [each, encoded(text)]));
  const patch = { metadata: { resourceVersion: object.metadata.resourceVersion }, data };
  return run.context.client.patch(secretsOf(run), name, 'merge', patch, undefined, { dryRun });
}

export const writeSecret = (run: Run, rotation: Rotation): Promise<void> =>
  waitUntil(run, 'the Secret is updated', async () => {
    await patchSecret(run, rotation, await expectInSecret(run, rotation, rotation.old, rotation.new));
    return null;
  });

export async function publish(run: Run, rotation: Rotation): Promise<void> {
  // An earlier run may have listed the pods with the old password in `published`. Discard that list: if someone has
  // reverted the Secret since, newer pods have the old password too.
  if (rotation.published !== undefined) await updateRecord(run, { ...rotation, published: undefined });
  await writeSecret(run, rotation);
  // If the database does not persist passwords, a server that restarted just before the Secret was updated has
  // forgotten the new password. Add it again.
  if (ENGINES.get(rotation.profile)?.overlap === 'until-restart') await addPassword(run, rotation);
  else await untilAll(run, rotation, 'accepts the new password', acceptsNew);
  const members = (await viewsOf(run, allSetsOf(rotation))).flatMap(({ snapshot }) => snapshot.facts.members);
  const pods = members.flatMap(({ pod }) => pod?.metadata.uid ?? []);
  await updateRecord(run, { ...rotation, published: { at: rfc3339(run.context.clock.now()), pods } });
}

/**
 * Changes the password in a database where the old password stops working at once. The Secret must then be updated
 * immediately, without waiting for followers and even if the command is cancelled.
 */
export async function replacePassword(run: Run, rotation: Rotation): Promise<void> {
  if (!(await leaderHasChanged(run, rotation)))
    await addOnLeaders(run, rotation).catch(async (error: unknown) => {
      if (!(await leaderHasChanged(run, rotation))) throw error;
    });
  await publish(run, rotation);
}

/** Waits until the members' containers have the new password, and the members are healthy with it. */
export async function untilDelivered(run: Run, rotation: Rotation): Promise<void> {
  await saveDetails(run, 'rotate', { login: undefined });
  const obstacle = async (): Promise<string | null> => {
    await expectInSecret(run, rotation, rotation.new);
    const servers = await serversOf(run, rotation);
    const sources = await readSources(
      run.context,
      run.options.namespace,
      servers.map(({ pod }) => pod),
    );
    for (const { name, pod, container, outdatedAmong } of servers) {
      const holders = holdersOf(valuesIn(container, pod.spec, sources), rotation.secret);
      const [outdated] = (await outdatedAmong(holders)).split('\n');
      if (outdated) return `${outdated} in ${name} does not have the new password yet`;
    }
    return whyNotHealthy(await viewsOf(run, allSetsOf(rotation), { query: true })) ?? null;
  };
  await waitUntil(run, 'every member uses the new password', () => obstacle().catch(asObstacle));
}

export async function revokeOld(run: Run, rotation: Rotation): Promise<void> {
  const servers = await untilAll(run, rotation, 'accepts the new password', acceptsNew);
  await expectInSecret(run, rotation, rotation.new);
  for (const { call } of servers.filter(({ isWritable, accepts }) => isWritable && accepts === 'both')) {
    // MySQL revokes whichever password was set first. After a reversal, that is the one that must stay.
    if (rotation.isRecovery) await call('add');
    await call('revoke');
  }
}

/** Removes the old password from the servers and monitors that have loaded it from a file that they rewrote. */
export async function revokeStored(run: Run, rotation: Rotation): Promise<void> {
  await addPassword(run, rotation);
  await expectInSecret(run, rotation, rotation.new);
  for (const { call } of await untilAll(run, rotation, 'accepts the new password', acceptsNew)) await call('revoke');
  for (const { call } of await untilMonitors(run, rotation, 'answers')) await call('revoke');
}

export async function verify(run: Run, rotation: Rotation): Promise<void> {
  await untilMonitors(
    run,
    rotation,
    'works with the new password alone',
    (found) => whyNotAccepting(found, 'new') ?? whyNotLoggedIn(run, rotation, found),
  );
  await untilAll(run, rotation, ACCEPTS.new, ({ accepts }) => accepts === 'new');
  await expectInSecret(run, rotation, rotation.new);
  await run.journal.save({ replacement: { kind: 'password', phase: 'committed' } });
  await deleteRecord(run, rotation);
}
