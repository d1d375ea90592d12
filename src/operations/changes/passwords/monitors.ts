// Finds a database's failover managers, such as Sentinels, and runs the scripts of a rotation in their containers.

import { allOf } from '../../../base/promises.ts';
import { STATEFUL_SETS } from '../../../client/resources.ts';
import { ENGINES } from '../../accounts/engines.ts';
import { type MonitorReport, parseMonitorReport } from '../../accounts/monitor-reports.ts';
import { runScripts } from '../../accounts/script.ts';
import type { SecretKey } from '../../accounts/sources.ts';
import { referencesOf } from '../../base/facts/references.ts';
import type { Container, Pod, StatefulSet } from '../../base/observed.ts';
import { unlessForbidden } from '../../base/reads.ts';
import type { MonitorDriver } from '../../databases/account-driver.ts';
import { credentialsIn, memberTransport, profileFor, runningOf } from '../../members/index.ts';
import { openSession } from '../../members/session.ts';
import type { PolicySnapshot } from '../../policy/snapshot.ts';
import type { Run } from '../change.ts';
import type { View } from '../gate/view.ts';
import { allSetsOf, type Rotation } from './record.ts';
import { ServerError, viewsOf } from './servers.ts';

export interface Monitor extends MonitorReport {
  call(verb: 'add' | 'follow' | 'revoke'): Promise<string>;
}

const sidecarsIn = (
  { containers, initContainers = [] }: Pod['spec'],
  { runsIn }: MonitorDriver,
): readonly Container[] =>
  [...containers, ...initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always')].filter(runsIn);

/**
 * The names of the StatefulSets of monitors that are given this Secret key. Empty if the monitors are only sidecars,
 * and undefined if there are none.
 */
export async function monitorSetsOf(
  { context, options: { namespace } }: Run,
  { profile, profiles = [] }: PolicySnapshot,
  own: readonly StatefulSet[],
  secret: SecretKey,
): Promise<readonly string[] | undefined> {
  const driver = ENGINES.get(profile?.name ?? '')?.monitors;
  if (driver === undefined) return undefined;
  const found = await context.client.list<StatefulSet>({ ...STATEFUL_SETS, namespace }).catch(unlessForbidden);
  const isGiven = (set: StatefulSet): boolean =>
    referencesOf(set).some(
      ({ kind, name, key = secret.key }) => kind === 'Secret' && name === secret.name && key === secret.key,
    );
  const separate = (found?.items ?? [])
    .filter((set) => profileFor(set, profiles)?.name === driver.profile.name && isGiven(set))
    .map(({ metadata }) => metadata.name ?? '');
  const hasSidecars = own.some(({ spec }) => sidecarsIn(spec.template.spec, driver).length > 0);
  return hasSidecars || separate.length > 0 ? separate : undefined;
}

async function monitorsIn({ context }: Run, rotation: Rotation, { snapshot, pods }: View): Promise<readonly Monitor[]> {
  const { client, clock } = context;
  const { facts, spec } = snapshot;
  const { set, namespace } = facts;
  const driver = ENGINES.get(rotation.profile)!.monitors!;
  const isSeparate = rotation.monitors!.includes(facts.name);
  // The port of the data members' policy is not their sidecars'.
  const { port: _, ...connection } = snapshot.profile?.connection ?? {};
  const profile = isSeparate
    ? snapshot.profile!
    : { ...snapshot.profile!, discover: driver.profile.discover ?? {}, connection };
  const credentials = () => credentialsIn(client, namespace, spec.connection);
  const transport = memberTransport(client, clock);
  const session = await openSession(
    { sets: [{ set, pods: runningOf(set, pods) }], profile, transport, credentials },
    'action',
  );
  const absent = facts.members.find(({ name }) => !session.members.some((each) => each.name === name));
  if (absent !== undefined) throw new ServerError(`${absent.name} is not running`);
  const peers = isSeparate
    ? session.members
    : session.members.flatMap((peer) => sidecarsIn(peer.pod.spec, driver).map((container) => ({ ...peer, container })));
  return allOf(
    peers.map(async (peer) => {
      const name = isSeparate ? peer.name : `container ${peer.container.name} of ${peer.name}`;
      const call = (verb: string): Promise<string> =>
        runScripts(session, { ...peer, name }, driver, rotation, [verb]).catch(({ message }: Error) =>
          Promise.reject(new ServerError(message)),
        );
      return { ...parseMonitorReport(name, await call('inspect')), call };
    }),
  );
}

/** Inspects every monitor of the database. @throws ServerError unless all of them answer */
export async function inspectMonitors(run: Run, rotation: Rotation): Promise<readonly Monitor[]> {
  if (rotation.monitors === undefined) return [];
  const views = await viewsOf(run, allSetsOf(rotation));
  return (await allOf(views.map((view) => monitorsIn(run, rotation, view)))).flat();
}
