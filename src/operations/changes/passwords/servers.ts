// Runs the scripts of a rotation in the members' containers.

import { allOf } from '../../../base/promises.ts';
import { ENGINES } from '../../accounts/engines.ts';
import { parseReport, type Report } from '../../accounts/reports.ts';
import { runScripts } from '../../accounts/script.ts';
import { OperationError } from '../../base/context.ts';
import type { Peer } from '../../databases/driver.ts';
import { credentialsIn, memberTransport, runningOf } from '../../members/index.ts';
import { openSession } from '../../members/session.ts';
import type { Run } from '../change.ts';
import { noteDetails } from '../change-record.ts';
import { look, type View } from '../gate/view.ts';
import type { Rotation } from './record.ts';

/**
 * This script prints the variables and files that do not hold the new password. It skips variables whose names are not
 * shell identifiers, because a shell may drop those from its environment. Some builds of BusyBox have no printenv.
 */
const OUTDATED = `shift 4
for holder; do
  case $holder in /*) held=$(cat "$holder") ;; [0-9]* | *[!A-Za-z0-9_]*) continue ;; *) eval "held=\\$$holder"; held=$(printf %s "$held") ;; esac
  [ "$held" = "$new" ] || echo "$holder"
done`;

/** This script prints the value of each variable or file, one per line. */
const VALUES = `shift 4
for holder; do
  case $holder in /*) printf '%s\\n' "$(cat "$holder")" ;; [0-9]* | *[!A-Za-z0-9_]*) ;; *) eval "held=\\$$holder"; printf '%s\\n' "$held" ;; esac
done`;

/** A member is down, or a script has failed in it. */
export class ServerError extends OperationError {}

export interface Server extends Peer {
  call(verb: 'inspect' | 'add' | 'follow' | 'persist' | 'revoke'): Promise<string>;
  /** Lists the container's variables and files that lack the new password, one per line. */
  outdatedAmong(holders: readonly string[]): Promise<string>;
  /** Reads the container's variables and files. */
  valuesOf(holders: readonly string[]): Promise<readonly string[]>;
}

/** Runs `work` with the journal's `focus` set, so that `look` reads the StatefulSet of that name. */
export async function inSet<T>(run: Run, focus: string, work: () => Promise<T>): Promise<T> {
  noteDetails(run, 'rotate', { focus });
  const result = await work();
  // Clear `focus` only on success. After a failure, the cleanup must look at the same StatefulSet as `work` did.
  noteDetails(run, 'rotate', { focus: undefined });
  return result;
}

export async function viewsOf(run: Run, sets: readonly string[], { query = false } = {}): Promise<readonly View[]> {
  const views: View[] = [];
  for (const set of sets) views.push(await inSet(run, set, () => look(run, { query })));
  return views;
}

async function serversIn({ context }: Run, rotation: Rotation, { snapshot, pods }: View): Promise<readonly Server[]> {
  const { client, clock } = context;
  const {
    facts: { set, namespace, name },
    profile,
    spec,
  } = snapshot;
  if (profile === undefined) throw new OperationError(`no profile matches sts/${name}`);
  const session = await openSession(
    {
      ...{ sets: [{ set, pods: runningOf(set, pods) }], profile, transport: memberTransport(client, clock) },
      credentials: rotation.isAdmin ? undefined : () => credentialsIn(client, namespace, spec.connection),
    },
    'action',
  );
  const engine = ENGINES.get(rotation.profile)!;
  return session.members.map((peer) => {
    const exec = (scripts: readonly string[], verb: string, ...more: readonly string[]): Promise<string> =>
      runScripts(session, peer, { ...engine, scripts }, rotation, [verb, ...more]).catch(({ message }: Error) =>
        Promise.reject(new ServerError(message)),
      );
    return {
      ...peer,
      call: (verb) => exec(engine.scripts, verb),
      outdatedAmong: (holders) => exec([OUTDATED], 'outdated', ...holders),
      valuesOf: async (holders) => (await exec([VALUES], 'values', ...holders)).split('\n').filter(Boolean),
    };
  });
}

/** Returns a `Server` for each member of the database. @throws ServerError unless all members are running */
export async function serversOf(run: Run, rotation: Rotation): Promise<readonly Server[]> {
  const views = await viewsOf(run, rotation.sets);
  const servers = (await Promise.all(views.map((view) => serversIn(run, rotation, view)))).flat();
  for (const { name } of views.flatMap(({ snapshot }) => snapshot.facts.members))
    if (!servers.some((each) => each.name === name)) throw new ServerError(`${name} is not running`);
  if (servers.length === 0) throw new ServerError('no member is running');
  return servers;
}

export type Inspected = Server & Report;

/** Tries both passwords on the members that answer, whatever the state of the others. */
export async function answeringServers(run: Run, rotation: Rotation): Promise<readonly Inspected[]> {
  const found: Inspected[] = [];
  for (const view of await viewsOf(run, rotation.sets))
    for (const server of await serversIn(run, rotation, view)) {
      const report = await server.call('inspect').then(parseReport, () => null);
      if (report !== null) found.push({ ...server, ...report });
    }
  return found;
}

/** Whether a leader has the new password in place of the old one. */
export const leaderHasChanged = async (run: Run, rotation: Rotation): Promise<boolean> =>
  (await answeringServers(run, rotation)).some(({ isWritable, accepts }) => isWritable && accepts === 'new');

/** Tries both passwords on every member that stores accounts. @throws ServerError */
export async function inspect(run: Run, rotation: Rotation): Promise<readonly Inspected[]> {
  const reports = (await serversOf(run, rotation)).map(async (server) => {
    const report = parseReport(await server.call('inspect'));
    return report === null ? [] : [{ ...server, ...report }];
  });
  return (await allOf(reports)).flat();
}
