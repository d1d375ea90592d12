// Asks a server what it would load at its next start.

import { readSources } from '../accounts/sources.ts';
import { changesWithPod, mountHolding, outlivesPod } from '../base/facts/lasting.ts';
import type { Container, Pod, StatefulSet } from '../base/observed.ts';
import { unlessForbidden } from '../base/reads.ts';
import { shortened } from '../base/text.ts';
import { restartOf } from '../databases/day-two.ts';
import type { Restart, SideEffects } from '../databases/restart/driver.ts';
import { judgeReconnect } from '../databases/restart/reconnect.ts';
import { driverOf } from '../members/driver.ts';
import { containerFor } from '../members/index.ts';
import type { DatabaseClient } from './database-client.ts';
import { canSwitchOver } from './gates.ts';
import { allMembers } from './sets.ts';
import { type PolicySnapshot, reportOf } from './snapshot.ts';

export interface Queried {
  readonly pods: readonly Pod[];
  readonly snapshot: PolicySnapshot;
}

function isOffVolume(path: string, container: Container, set: StatefulSet): boolean {
  const mount = mountHolding(path, container);
  return mount === undefined || !outlivesPod(mount.name, set) || changesWithPod(mount, container);
}

const TIMEOUT_MS = 120_000;

const mountsOf = ({ volumeMounts = [] }: Container, { volumes = [] }: Pod['spec']): readonly string[] =>
  volumeMounts.map(({ name, mountPath, subPath }) => {
    const { configMap, secret } = volumes.find((each) => each.name === name) ?? {};
    return [name, mountPath, subPath, configMap?.name, secret?.secretName].join();
  });

/** Compares the data that a member has with what its replacement in `set` would load. */
export async function byNextStart(
  database: DatabaseClient,
  view: Queried,
  set: StatefulSet,
  pod: Pod,
  endsWithPod = isOffVolume,
): Promise<SideEffects> {
  const { snapshot } = view;
  const { name: member = '' } = pod.metadata;
  const { spec } = set.spec.template;
  const check = restartOf(snapshot.profile?.name).nextStart;
  const now = containerFor(snapshot.facts.set, snapshot.profile, pod.spec.containers);
  const next = containerFor(set, snapshot.profile, spec.containers);
  if (check === undefined || now === undefined || next === undefined) return { dangers: [], notes: [] };
  const hasPeers = allMembers(snapshot).length > 1;
  const restart: Restart = {
    member,
    leads: reportOf(member, snapshot)?.role === 'leader',
    switchesOver: hasPeers && canSwitchOver(member, snapshot),
    hasPeers,
    keepsMounts: mountsOf(next, spec).every((each) => mountsOf(now, pod.spec).includes(each)),
    allowsDataLoss: snapshot.spec.allowDataLoss,
    dropsFile: (path) => !snapshot.spec.allowDataLoss && endsWithPod(path, now, snapshot.facts.set),
    now,
    next,
  };
  const loss = restart.leads && restart.switchesOver ? await database.lossInSwitchover(view, member) : undefined;
  if (loss !== undefined) return { dangers: [loss], notes: [] };
  return database.exec(view, member, check.command(restart), TIMEOUT_MS).then(
    (printed) => check.judge(printed, restart),
    ({ message }: Error) => ({
      dangers: [`it is not known whether ${member} loads the same data again: ${shortened(message)}`],
      notes: [],
    }),
  );
}

/** The text of a pod template, and of the ConfigMaps and Secrets that it uses, as far as the user may read them. */
export async function declaredBy(database: Pick<DatabaseClient, 'client'>, set: StatefulSet): Promise<string> {
  const sources = await readSources(database, set.metadata.namespace ?? '', [set]).catch(unlessForbidden);
  const files = [...(sources?.values() ?? [])].flatMap((entries) => Object.values(entries));
  return [JSON.stringify(set.spec.template.spec).replaceAll('\\n', ' '), ...files].join('\n');
}

/** Finds the running settings of a member that a restart would change. */
export async function bySettings(database: DatabaseClient, view: Queried, member: string): Promise<SideEffects> {
  const check = restartOf(view.snapshot.profile?.name).settings;
  if (check === undefined) return { dangers: [], notes: [] };
  return database.exec(view, member, check.command).then(
    (printed) => check.judge(printed, member, () => declaredBy(database, view.snapshot.facts.set)),
    ({ message }: Error) => ({
      notes: [],
      dangers: [],
      unknowns: [`it is not known whether ${member} keeps its settings: ${shortened(message)}`],
    }),
  );
}

/** Tries the replication logins that a restart of `member` makes necessary: its own, and those of its followers. */
export async function byReconnection(
  database: DatabaseClient,
  view: Queried,
  member: string,
): Promise<readonly SideEffects[]> {
  const { profile, data } = view.snapshot;
  const { reconnect } = restartOf(profile?.name);
  if (reconnect === undefined || data === null || data.verdicts || !driverOf(profile!).runsScripts) return [];
  const leads = reportOf(member, view.snapshot)?.role === 'leader';
  const connected = data.members.filter(
    ({ name, link }) =>
      link?.known && link.value.receiving && (leads || name === member || link.value.upstream === member),
  );
  const tryLogin = (name: string): Promise<SideEffects> =>
    database.exec(view, name, reconnect).then(
      (printed) => {
        const found = judgeReconnect(printed, name);
        // The member's own next start may get a working login from edited settings.
        return name === member ? { ...found, untried: found.dangers } : found;
      },
      ({ message }: Error) => ({
        dangers: [`it is not known whether ${name} can connect to its source again: ${shortened(message)}`],
        notes: [],
      }),
    );
  return Promise.all(connected.map(({ name }) => tryLogin(name)));
}
