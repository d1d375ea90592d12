// Migrates to a running server that something else manages, by dump and load. Writes stop because the source's workload
// does. Its server then runs in a pod that no Service selects, beside the target's own tools.

import { PassThrough } from 'node:stream';
import { withPod } from '../../backup/restore/isolation.ts';
import { type Context, failedTo, OperationError, uncancellable } from '../../base/context.ts';
import { listed } from '../../base/text.ts';
import { type ExternalServer, externalServer } from '../../custody/migration/external.ts';
import { accepts, flagFor } from '../../custody/risks.ts';
import { stopWorkload } from '../../custody/swap/stop.ts';
import { newSetId, swapVolumes } from '../../custody/swap/swap.ts';
import { parkedName } from '../../custody/volume-sets/set.ts';
import type { Description } from '../../databases/migration-driver.ts';
import { detached, nameOf } from '../../workload/objects.ts';
import { containerAt, memberOf } from '../../workload/transfer/member.ts';
import { referenceTo } from '../../workload/workload.ts';
import { type Run, refuse } from '../change.ts';
import { settle } from '../settle.ts';
import { settleCutOver } from '../settle-cut-over.ts';
import { overrule } from '../upgrade/prerequisites.ts';
import { IDLE } from '../upgrade/sort-order.ts';
import { withStallLimit } from '../wait.ts';
import { checkSource } from './check-source.ts';
import { checkReachable, planServices } from './clients.ts';
import { startClosedServer, TOOLS, withDefaultLimits } from './closed-server.ts';
import { ask, checkClients, checkEqual } from './compare.ts';
import { checkLogins, defaultUserOf, type Reachable, rejectedBy } from './logins.ts';
import type { Method, MigrationRun } from './options.ts';
import { anyLogin, type Source } from './source.ts';
import { secondsSince, stopSource } from './stop.ts';

const DUMP = `/${TOOLS}`;
const BUFFER_BYTES = 4 * 1024 * 1024;

/** Loads the stopped source's claim into the target, and compares the two. */
async function load(
  run: MigrationRun,
  source: Source,
  claim: string,
  { member: target, container, driver, pod }: ExternalServer,
): Promise<{ readonly identity: string; readonly notes: readonly string[] }> {
  const { context } = run;
  const { profile } = source;
  const { spec } = source.set.spec.template;
  const pulls = new Set(
    [spec, pod.spec].flatMap(({ imagePullSecrets = [] }) => imagePullSecrets.map(({ name = '' }) => name)),
  );
  const set = await withDefaultLimits(
    context,
    withPod(source.set, { ...spec, imagePullSecrets: [...pulls].map((name) => ({ name })) }),
  );
  const server = await startClosedServer(run, {
    ...{ set, profile, claim, volume: source.parts[0]!.volume, services: [], login: anyLogin(source), isUrgent: true },
    tools: ({ volumeMounts = [], ...own }) => ({
      ...{ ...own, name: TOOLS, image: container.image ?? '', command: [...IDLE], args: [], ports: [] },
      volumeMounts: [...volumeMounts, { name: TOOLS, mountPath: DUMP }],
    }),
  });
  // The target's progress counts too, because each end waits for the other.
  const watched = withStallLimit(run).context;
  const tools = memberOf(watched, set, profile, server.member.name, TOOLS);
  const loader = containerAt(watched, target.place, async (command) => ({ command, secrets: {} }));
  context.report({ kind: 'waiting', reason: `dumping, and loading into ${target.name}` });
  const pipe = new PassThrough({ highWaterMark: BUFFER_BYTES }).on('error', () => {});
  await Promise.all([
    tools.run(driver.dump(DUMP), {}, { output: pipe }).then(() => pipe.end()),
    loader.run(driver.load, {}, { input: pipe }),
  ]).finally(() => pipe.destroy());
  context.report({ kind: 'waiting', reason: 'comparing all data' });
  const [dumped, loaded] = await Promise.all([ask(tools, driver.dumped(DUMP)), ask(loader, driver.loaded)]);
  checkEqual(dumped.holds, loaded.holds);
  await server.stop();
  const changed = [...dumped.derived].flatMap(([name, value]) => (loaded.derived.get(name) === value ? [] : name));
  const notes = changed.map((name) => `${name} changes, because a load recreates it. Save what you need of it`);
  return { identity: loaded.detail.get('identity') ?? '', notes };
}

/** Deletes the dump, and whatever was loaded but not opened. */
const discard = (context: Context, { member, driver }: ExternalServer): Promise<unknown> =>
  containerAt(uncancellable(context), member.place, async (command) => ({ command, secrets: {} }))
    .run(driver.discard(''))
    .catch(({ message }: Error) =>
      context.warn('unfinished', `${member.name} may keep a part of the load until the next run: ${message}`),
    );

/**
 * The target's manager sets the passwords of the accounts that it has created, whatever a migration gives them.
 * Returns the logins that will work, and notes on the others. @throws OperationError
 */
async function planLogins({ context, options }: Run, source: Source, target: Reachable, { holds }: Description) {
  const managed = source.working.filter(({ user }) => holds.has(`account ${user}`));
  const rejected = await rejectedBy(context, target, managed);
  const logins = source.working.filter((each) => !rejected.includes(each));
  // If the manifests name an ordinary account too, that is taken to be the application's.
  const needed = rejected.filter(({ user }) => user !== defaultUserOf(source.profile) || logins.length === 0);
  if (needed.length > 0 && !accepts(options, 'locked-accounts'))
    refuse(
      `the target has another password for ${listed(needed.map(({ user }) => user))}, which its manager would put back. Give that manager the present password first, or pass ${flagFor('locked-accounts')}`,
    );
  const unknown = [...source.description.holds.keys()].filter(
    (name) => name.startsWith('account ') && holds.has(name) && !managed.some(({ user }) => name === `account ${user}`),
  );
  return {
    logins,
    notes: [
      ...rejected.map(
        ({ user }) =>
          `clients can no longer log in as ${user} with its present password, because the target's manager controls that account`,
      ),
      ...unknown.map((name) => `the target already has the ${name}, so its manager may reset that password`),
    ],
  };
}

export async function toServer(run: MigrationRun, source: Source, service: string): Promise<Method> {
  const { context, options } = run;
  const external = { service, profile: source.profile.name };
  const to = `svc/${service}`;
  const find = (): Promise<ExternalServer> =>
    externalServer(context, options.namespace, external).catch(failedTo(context, 'nothing was changed'));
  const planned = await find();
  const profile = { ...source.profile, connection: {} };
  const inspect = async ({ member, container, driver, pod }: ExternalServer) => {
    if (pod.metadata.uid === source.pod.metadata.uid) refuse(`${to} leads to the source itself`);
    const description = await ask(member, source.driver.describe).catch(
      failedTo(context, `nothing was changed, because ${member.name} cannot be read`),
    );
    const { objections, notes } = await driver.inspect(source, { member, description, image: container.image ?? '' });
    return { description, notes: [...notes, ...overrule(objections, options)] };
  };
  const { description, notes } = await inspect(planned);
  checkClients(source.driver, source.description, description, options);
  const accounts = await planLogins(run, source, { ...planned, profile }, description);
  const { risks } = await planServices(run, source, { parts: [], objects: [] }, planned.backend);
  return {
    to,
    step: `stop ${referenceTo(source.set)}, dump it, load that into ${planned.member.name}, compare all data, and let clients in`,
    risks: [
      ...[...notes, ...accounts.notes, ...risks],
      ...(await checkReachable(run, source, planned.pod)),
      "Perdure will neither gate nor back up the new server, and suspends any schedule of the old one. Set up its manager's backups",
    ],
    async rehearse(within, copy) {
      const server = await find();
      const at = context.clock.monotonic();
      await stopWorkload(within.context, within.options.namespace, copy.set);
      try {
        const { notes } = await load(within, copy, nameOf(copy.claim), server);
        return { pauseSeconds: secondsSince(within, at), description, notes };
      } finally {
        await discard(context, server);
      }
    },
    async run(within) {
      const server = await find();
      await inspect(server);
      await checkSource(within, source);
      const id = newSetId(context, 'new');
      const incoming = {
        id,
        workload: detached(source.set),
        bindings: [],
        objects: [],
        migration: { own: [], external },
      };
      const { swap, at } = await stopSource(within, source, incoming, to);
      try {
        // Once its claim is renamed, no other pod can start on the source's files.
        const kept = await swapVolumes(context, swap);
        const { identity, notes } = await load(within, source, parkedName(nameOf(source.claim), kept.id), server);
        for (const note of notes) context.warn('next-step', note);
        const copy = { identity, changedId: undefined, source: { digests: {} } };
        await within.journal.save({ replacement: { kind: 'cut-over', phase: 'prepared', id, copy } });
        for (const note of (await ask(server.member, server.driver.open)).note) context.warn('next-step', note);
      } catch (error) {
        if (within.journal.isHeld)
          await settle({ ...within, context: uncancellable(context) }).then(() => discard(context, server));
        throw error;
      }
      if (!(await settleCutOver(within))) throw new OperationError(`${to} does not have the loaded data`);
      const pauseSeconds = secondsSince(within, at);
      await checkLogins(context, { ...server, profile }, accounts.logins);
      return { pauseSeconds, description, notes: [] };
    },
  };
}
