// Migrates by copying files. The new manifests first start on an empty volume, which shows where they keep their data and
// leaves their entrypoint's own files there. The copy then takes the place of that empty database.

import { posix } from 'node:path';
import type { Container } from '../../../api/generated/types/core.ts';
import { deepEqual } from '../../../base/json.ts';
import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { withStandIns } from '../../backup/restore/beside.ts';
import { withPod } from '../../backup/restore/isolation.ts';
import { OperationError } from '../../base/context.ts';
import type { Connection } from '../../base/data-policy.ts';
import { hasHalved } from '../../base/fact.ts';
import { mountHolding, storedAt } from '../../base/facts/lasting.ts';
import { create } from '../../custody/created.ts';
import { placeOf } from '../../custody/custodian.ts';
import { withStates } from '../../custody/decide.ts';
import { updateLedger } from '../../custody/ledger.ts';
import { keyOfObject } from '../../custody/migration/belongings.ts';
import { bindingOf, parkedClaim } from '../../custody/swap/bindings.ts';
import { volumeOf } from '../../custody/swap/rebind.ts';
import { newSetId, swapVolumes } from '../../custody/swap/swap.ts';
import { parkedName } from '../../custody/volume-sets/set.ts';
import { updateSet } from '../../custody/volume-sets/store.ts';
import type { DescribedServer, Description, Facts } from '../../databases/migration-driver.ts';
import type { Objection } from '../../databases/upgrade-driver.ts';
import { containerFor } from '../../members/select.ts';
import { PENDING_MS } from '../../movers/mover.ts';
import { addressOf, nameOf } from '../../workload/objects.ts';
import { memberResources } from '../../workload/pods/helper-pod.ts';
import { referenceTo } from '../../workload/workload.ts';
import { refuse } from '../change.ts';
import { settleCutOver, startedAgain } from '../settle-cut-over.ts';
import { startConverterPod } from '../upgrade/conversion/converter.ts';
import { overrule } from '../upgrade/prerequisites.ts';
import { IDLE } from '../upgrade/sort-order.ts';
import { withImage } from '../upgrade/template.ts';
import { claimInService } from '../volumes/swap.ts';
import { withStallLimit } from '../wait.ts';
import { untilAnswering } from './arrival.ts';
import { type ClosedServer, startClosedServer, withDefaultLimits } from './closed-server.ts';
import { ask, checkClients, checkEqual, fingerprintOf } from './compare.ts';
import { COPY, type DirectoryCopy, type Route, withDirectoryCopy } from './copy.ts';
import { type Destination, primaryOf } from './destination.ts';
import { checkLogins } from './logins.ts';
import type { Arrival, MigrationRun } from './options.ts';
import { anyLogin, type Source } from './source.ts';
import { secondsSince, stopSource } from './stop.ts';

interface FileMove {
  readonly source: Source;
  readonly destination: Destination;
  readonly route: Route;
  readonly waitsForProbes: boolean;
  /** A schedule ships the source's log, and will follow the database. */
  readonly shipsLog: boolean;
  /** Runs just before the source stops. */
  beforeStop(): Promise<void>;
  /** Judges the new, empty server. */
  onEmpty?(server: DescribedServer, copy: string): Promise<void>;
}

/** Returns the new workload as helper pods run it: with temporary copies of its objects, whose names may still be in use. */
async function standIn(run: MigrationRun, { source, destination }: FileMove, id: string) {
  const copied = destination.objects.filter(({ kind = '' }) =>
    ['ConfigMap', 'Secret', 'ServiceAccount'].includes(kind),
  );
  const names = new Map(copied.map((each) => [keyOfObject(each), parkedName(nameOf(each), id)]));
  for (const each of copied)
    await create(run, addressOf(each, run.options.namespace), {
      ...each,
      metadata: { name: parkedName(nameOf(each), id) },
    });
  const set = await withDefaultLimits(run.context, primaryOf(destination));
  const {
    serviceAccount: _,
    serviceAccountName,
    imagePullSecrets = [],
    ...spec
  } = set.spec.template.spec as KubeObject['spec'];
  // The converter also runs the old image.
  const pulls = [...imagePullSecrets, ...(source.pod.spec.imagePullSecrets ?? [])].map(
    ({ name }) => names.get(`Secret/${name}`) ?? name,
  );
  return {
    set: withPod(set, {
      ...(withStandIns(spec, names) as typeof spec),
      serviceAccountName: names.get(`ServiceAccount/${serviceAccountName}`) ?? serviceAccountName,
      imagePullSecrets: [...new Set(pulls)].map((name) => ({ name })),
    }),
    profile: { ...destination.profile, connection: withStandIns(destination.profile.connection, names) as Connection },
  };
}

/** Where the empty server has its data, and where the copy goes. @throws OperationError if that is not on its claim */
function layoutOf({ directory, obstacle }: Description, container: Container, volume: string) {
  const data = storedAt(directory, container);
  if (obstacle.length > 0) refuse(`in the new server, ${obstacle.join('; ')}`);
  if (data?.volume !== volume) refuse(`the new server keeps its data in ${directory}, which is not on its claim`);
  const copy = posix.join(mountHolding(directory, container)!.mountPath, COPY);
  return { copy, dataPath: data.path, path: storedAt(copy, container)!.path };
}

function logObjections({ source, shipsLog }: FileMove, { description }: DescribedServer): readonly Objection[] {
  const obstacle = shipsLog ? source.driver.whyNoLog?.(description.setting) : undefined;
  if (obstacle === undefined) return [];
  const why = `in the new server ${obstacle}, so its schedule could no longer ship the log for point-in-time recovery. Change that in the new manifests`;
  return [{ why, risk: 'partial-backup' }];
}

/** Creates the new volume, and lets the new manifests initialize it. */
async function stage(run: MigrationRun, move: FileMove) {
  const { context, options } = run;
  const { source, destination } = move;
  const id = newSetId(context, 'new');
  const { set, profile } = await standIn(run, move, id);
  const { volume } = destination.parts[0]!;
  const container = containerFor(set, profile)!;
  const claim = parkedClaim(destination.claim, id);
  await create(run, { ...PERSISTENT_VOLUME_CLAIMS, namespace: options.namespace }, claim);
  const services = [...destination.objects, ...destination.existing]
    .filter(({ kind }) => kind === 'Service')
    .map(nameOf);
  const start = (isUrgent: boolean): Promise<ClosedServer> =>
    startClosedServer(withStallLimit(run), {
      set,
      profile,
      volume,
      services,
      isUrgent,
      claim: nameOf(claim),
      near: source.pod.spec.nodeName,
      login: anyLogin(source),
    });
  context.report({ kind: 'waiting', reason: 'starting the new manifests on an empty volume' });
  const empty = await start(false);
  const described = {
    member: empty.member,
    image: container.image ?? '',
    description: await ask(empty.member, source.driver.describe),
  };
  const layout = layoutOf(described.description, container, volume);
  await move.onEmpty?.(described, layout.copy);
  const adoption = await source.driver.adoption(source, described, layout.copy);
  const notes = [...adoption.notes, ...overrule([...adoption.objections, ...logObjections(move, described)], options)];
  const namesUser =
    (container.securityContext?.runAsUser ?? set.spec.template.spec.securityContext?.runAsUser) !== undefined;
  const user = namesUser || !adoption.serveOld ? undefined : Number(await empty.member.text(['id', '-u']));
  await empty.stop();
  return {
    ...layout,
    user,
    id,
    set,
    profile,
    volume,
    described,
    adoption,
    notes,
    start,
    node: empty.pod.spec.nodeName,
    claim: await claimInService(run, nameOf(claim)),
  };
}

type Staged = Awaited<ReturnType<typeof stage>>;

/** Puts the copied files in place. Returns what the old image has found in them. */
async function adopt(
  run: MigrationRun,
  source: Source,
  { set, profile, volume, described, adoption, claim, node, user }: Staged,
): Promise<Facts> {
  const { context, options } = run;
  const converter = await startConverterPod(
    withStallLimit(run),
    {
      profile,
      image: described.image,
      volumes: [volume],
      resources: memberResources(set),
      user,
      recipe: { serveOld: adoption.serveOld ?? IDLE },
      patienceMs: options.pendingTimeoutMs ?? PENDING_MS,
    },
    { set: withImage(set, described.image, source.image), node, claimOf: () => nameOf(claim) },
    { isUrgent: true },
  );
  context.report({ kind: 'waiting', reason: 'adapting the files to the new image' });
  const found = adoption.onOld && (await ask(converter.old, adoption.onOld));
  await converter.new.run(adoption.onNew);
  await converter.stop();
  return found?.holds ?? new Map();
}

/** Starts the new server on the data, while no client can reach it, and compares it with the source. */
async function compare(
  run: MigrationRun,
  source: Source,
  { start, adoption, described }: Staged,
  expected: Description,
): Promise<Description> {
  const { context, options } = run;
  const server = await start(true);
  context.report({ kind: 'waiting', reason: 'comparing the new server with the old' });
  const finished: (readonly [string, string])[] = [];
  for (const command of adoption.finish) finished.push(...(await ask(server.member, command)).holds);
  const found = await ask(server.member, source.driver.describe);
  if (found.directory !== described.description.directory)
    throw new OperationError(`the new server has opened ${found.directory} instead of the copy`);
  checkEqual(expected.holds, new Map([...found.holds, ...finished]));
  if (hasHalved(found.items + FEW_ITEMS, expected.items))
    throw new OperationError(`the new server has only ${found.items} of ${expected.items} keys`);
  checkClients(source.driver, expected, found, options);
  await checkLogins(context, server, source.working);
  // The command may end with its container.
  if (adoption.shutDown) await server.member.run(adoption.shutDown).catch(() => context.signal.throwIfAborted());
  await server.stop();
  return found;
}

/** Clients may delete this many keys between the last look at the source and its stop. */
const FEW_ITEMS = 10;

export async function moveFiles(run: MigrationRun, move: FileMove): Promise<Arrival & Pick<DirectoryCopy, 'passes'>> {
  const { context, options, journal } = run;
  const { source, destination, route } = move;
  const staged = await stage(run, move);
  const { id } = staged;
  const { parts: own, objects, profile } = destination;
  const workload = primaryOf(destination);
  const volume = await volumeOf(context, staged.claim);
  if (volume === null) throw new OperationError(`claim ${nameOf(staged.claim)} has lost its volume`);
  const bindings = [bindingOf(destination.claim, volume, staged.claim)];
  const migration = { own, connection: profile.connection?.secret && profile.connection };
  const { stopped, last, passes, digest, isWhole } = await withDirectoryCopy(
    run,
    { ...staged, source, route },
    async (copy) => {
      await move.beforeStop();
      const last = await ask(source.member, source.driver.describe);
      if (last.obstacle.length > 0) refuse(last.obstacle.join('; '));
      if (!deepEqual([last.directory, ...last.detail], [source.description.directory, ...source.description.detail]))
        refuse('the source has changed how it stores its data. Run the command again');
      const stopped = await stopSource(
        run,
        source,
        { id, workload, bindings, objects, migration },
        referenceTo(workload),
      );
      return { stopped, last, passes: copy.passes, ...(await copy.finish()) };
    },
  );
  const holds = new Map([...last.holds, ...(await adopt(run, source, staged))]);
  const fingerprint = fingerprintOf(await compare(run, source, staged, { ...last, holds }));
  await stopped.check();
  const { checksums, moverImage } = options;
  const copied = { digests: { [nameOf(source.claim)]: digest }, directory: source.path, checksums, moverImage };
  const { outgoing } = stopped.swap;
  const compared = { volume: nameOf(volume), fingerprint };
  await updateSet(context, outgoing, { migration: { ...outgoing.migration, compared } });
  if (!isWhole)
    await updateLedger(context, placeOf(outgoing), (ledger) =>
      withStates(ledger, [source.claim.spec.volumeName!], 'unique'),
    );
  const copy = { identity: undefined, changedId: undefined, source: copied };
  await journal.save({ replacement: { kind: 'cut-over', phase: 'prepared', id, copy } });
  context.report({ kind: 'waiting', reason: 'swapping the volumes' });
  await swapVolumes(context, stopped.swap);
  if (!(await settleCutOver(run))) throw startedAgain(run);
  const server = await untilAnswering(run, workload, anyLogin(source), move.waitsForProbes);
  const pauseSeconds = secondsSince(run, stopped.at);
  await checkLogins(context, server, source.working);
  return {
    pauseSeconds,
    passes,
    notes: staged.notes,
    description: await ask(server.member, source.driver.describe),
  };
}
