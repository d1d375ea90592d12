// Plans a migration to new manifests, and its rehearsal.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import type { Pod } from '../../../api/generated/types/core.ts';
import { PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { databaseOnly, unshared, withoutBystanders, withPod } from '../../backup/restore/isolation.ts';
import { offline } from '../../backup/restore/offline.ts';
import { failedTo } from '../../base/context.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { firstLabels, keyOfObject } from '../../custody/migration/belongings.ts';
import { extendJobRoles, formerSchedules } from '../../custody/migration/protection.ts';
import { quotasIn, whyPodsExceed } from '../../custody/quota.ts';
import type { Part } from '../../custody/volume-sets/set.ts';
import { backupMethodOf } from '../../databases/backup-methods.ts';
import { rulesOf } from '../../databases/day-two.ts';
import type { Facts } from '../../databases/migration-driver.ts';
import { seriesOf, versionIn } from '../../databases/upgrade-paths.ts';
import { containerFor } from '../../members/select.ts';
import { readPolicyOf } from '../../policy/reader.ts';
import { nameOf, typed } from '../../workload/objects.ts';
import { disowned } from '../../workload/owners.ts';
import { exceedsQuota, scheduledJobPods } from '../../workload/pods/admit.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { volumesOf } from '../../workload/volumes.ts';
import { firstMember, isDeployment, podsOf, referenceTo } from '../../workload/workload.ts';
import { type Run, refuse } from '../change.ts';
import { overrule } from '../upgrade/prerequisites.ts';
import { untilAnswering } from './arrival.ts';
import { moveFiles } from './by-files.ts';
import { checkSource } from './check-source.ts';
import { checkReachable, planServices } from './clients.ts';
import { ask, checkClients, checkEqual, expectedSettings } from './compare.ts';
import { checkFits, planRoute, secondsToCopy, sizesIn } from './copy.ts';
import { type Destination, planDestination, primaryOf } from './destination.ts';
import { manifestObjections } from './manifest-faults.ts';
import type { Method, MigrationRun } from './options.ts';
import { releaseObjections } from './prerequisites.ts';
import { anyLogin, type Source } from './source.ts';

const KINDS_OF_COPY = ['ConfigMap', 'Secret', 'ServiceAccount', 'Service'];

/** An object for the rehearsal's namespace, without what other tools would act on, such as a load balancer. */
function forCopy({ metadata, status: _, secrets: __, ...object }: KubeObject, namespace: string): KubeObject {
  const ports = object.spec?.ports?.map(({ nodePort: _port, ...port }: KubeObject) => port);
  const service = object.kind === 'Service' && {
    spec: { selector: object.spec.selector, ports, ...(object.spec.clusterIP === 'None' && { clusterIP: 'None' }) },
  };
  return { ...object, ...service, metadata: { name: metadata.name ?? '', namespace } };
}

/** The new primary alone, confined as a restore test confines the old one. */
function destinationOfCopy(destination: Destination, source: Source, copy: Source): Destination {
  const { namespace = '' } = copy.set.metadata;
  const { profile, claim } = destination;
  const { volume } = destination.parts[0]!;
  const isOffline = copy.set.spec.template.spec.dnsPolicy === 'None';
  const { set: confined } = (isOffline ? databaseOnly : withoutBystanders)(
    unshared(primaryOf(destination)).set,
    profile,
  );
  const { spec } = confined.spec.template;
  const volumes = (spec.volumes ?? []).map((each) =>
    each.persistentVolumeClaim && each.name !== volume ? { name: each.name, emptyDir: {} } : each,
  );
  const metadata = { ...disowned(confined.metadata), labels: {}, namespace };
  const set = withPod({ ...confined, metadata, spec: { ...confined.spec, replicas: 1 } }, { ...spec, volumes });
  const objects = [...destination.existing, ...destination.objects]
    .filter(({ kind = '' }) => KINDS_OF_COPY.includes(kind))
    .map((each) => forCopy(each, namespace));
  const { set: workload, changed } = isOffline
    ? offline(set, objects, profile, source.set.metadata.namespace ?? '')
    : { set, changed: [] };
  return {
    ...destination,
    parts: [{ workload, volume }],
    objects: objects.map((each) => changed.find((other) => keyOfObject(other) === keyOfObject(each)) ?? each),
    existing: [],
    claim: forCopy(claim, namespace) as PersistentVolumeClaim,
  };
}

/** @throws OperationError if the new pods would be rejected once the old ones have stopped */
async function checkAdmitted(
  { context, options: { namespace } }: Run,
  source: Source,
  { parts }: Destination,
): Promise<void> {
  const wanted: KubeObject[] = [];
  for (const set of parts.map(({ workload }) => typed(workload))) {
    const { metadata, spec } = set.spec.template;
    // Its ServiceAccount may not exist yet.
    const trial = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { ...metadata, name: `${nameOf(set)}-check` },
      spec: {
        ...spec,
        serviceAccount: undefined,
        serviceAccountName: undefined,
        volumes: volumesOf(set, firstMember(set)),
      },
    };
    const pod = await context.client
      .create<KubeObject>({ ...PODS, namespace }, trial, { dryRun: true })
      .catch((error: unknown) =>
        exceedsQuota(error)
          ? trial
          : failedTo(
              context,
              `nothing was changed, because the pods of the new ${referenceTo(set)} would be rejected`,
            )(error),
      );
    wanted.push(...Array.from({ length: set.spec.replicas ?? 1 }, () => pod));
  }
  const pods = await podsIn(context, namespace);
  const leaving = [
    ...source.parts.flatMap(({ workload }) => podsOf(typed(workload), pods)),
    ...(await scheduledJobPods(context, namespace)),
  ];
  const [why] = (await quotasIn(context, namespace)).flatMap((quota) => whyPodsExceed(quota, wanted, leaving) ?? []);
  if (why !== undefined) refuse(`the new pods would not fit: ${why}`);
}

/** Compares all data of the migrated copy, and runs the database's own checks on it. */
async function checkCopy(run: MigrationRun, copy: Source, set: StatefulSet, contents: Facts): Promise<void> {
  const { member, profile } = await untilAnswering(run, set, anyLogin(copy), true);
  run.context.report({ kind: 'waiting', reason: 'comparing all data of the copy' });
  checkEqual(contents, (await ask(member, copy.driver.contents)).holds);
  const { checks = [], durableWrite } = backupMethodOf(profile) ?? {};
  for (const { name, command } of checks.filter(({ stage }) => stage === 'server'))
    await member.run(command).catch(failedTo(run.context, name));
  if (durableWrite) await member.run(durableWrite).catch(failedTo(run.context, 'the new server cannot write'));
}

function imageNote({ profile, description: { version } }: Source, image: string): string {
  const [has, gets] = [version, versionIn(image)].map((each) => seriesOf(each, rulesOf(profile.name)!));
  const series = gets === undefined ? '. If that is a later release series, the data' : ', so the data';
  return `version ${version} is replaced by ${image}${has === gets ? '' : `${series} is converted, and the old version cannot take it back`}`;
}

export async function toManifests(run: MigrationRun, source: Source, parts: readonly Part[]): Promise<Method> {
  const destination = await planDestination(run, source, parts);
  const set = primaryOf(destination);
  const { namespace } = run.options;
  const pod = {
    metadata: { name: firstMember(set), namespace, labels: firstLabels(set) },
    spec: set.spec.template.spec,
  } as Pod;
  const objections = [
    ...manifestObjections(destination, run.context.clock.now()),
    ...(await releaseObjections(run, source, destination)),
  ];
  const accepted = overrule(objections, run.options);
  const { risks: ofServices, waitsForProbes } = await planServices(run, source, destination);
  const ofNetwork = await checkReachable(run, source, pod, destination.objects);
  await checkAdmitted(run, source, destination);
  await extendJobRoles(run.context, namespace, { own: destination.parts, replaces: source.parts }, true).catch(
    failedTo(
      run.context,
      'nothing was changed, because the Role of its scheduled backups cannot be extended to the new pods',
    ),
  );
  await checkFits(source, destination.claim);
  const { route, risks: ofRoute } = await planRoute(run, source, destination.claim);
  const policy = isDeployment(set)
    ? await readPolicyOf(run.context.client, namespace, nameOf(source.set)).catch(unlessForbidden)
    : null;
  const schedules = await formerSchedules(run.context, namespace, { own: destination.parts, replaces: source.parts });
  const shared = { route, waitsForProbes, shipsLog: schedules.some(({ spec }) => spec.log !== undefined) };
  return {
    to: referenceTo(set),
    step: `copy the data to a new claim ${nameOf(destination.claim)}, stop ${referenceTo(source.set)}, copy the rest, compare, and start the new ${referenceTo(set)}`,
    risks: [
      imageNote(source, containerFor(set, destination.profile)?.image ?? ''),
      ...accepted,
      ...destination.risks,
      ...ofServices,
      ...ofNetwork,
      ...ofRoute,
      ...(policy ? [`DataPolicy ${nameOf(policy)} cannot gate a Deployment, so only the backups follow`] : []),
    ],
    run: (within) =>
      moveFiles(within, { ...shared, source, destination, beforeStop: () => checkSource(within, source) }),
    async rehearse(within, copy) {
      const ofCopy = destinationOfCopy(destination, source, copy);
      const { holds } = await ask(copy.member, copy.driver.contents);
      const notes: string[] = [];
      let empty: Facts = new Map();
      const arrival = await moveFiles(within, {
        ...shared,
        source: copy,
        destination: ofCopy,
        async beforeStop() {},
        // A restored copy lacks some of what can stand in the way, such as replication slots.
        async onEmpty(server, path) {
          empty = server.description.setting;
          notes.push(...overrule((await source.driver.adoption(source, server, path)).objections, within.options));
        },
      });
      await checkCopy(within, copy, primaryOf(ofCopy), holds);
      const accounts = [...source.description.holds].filter(
        ([name]) => name.startsWith('account ') && !copy.description.holds.has(name),
      );
      checkEqual(new Map(accounts), arrival.description.holds);
      checkClients(source.driver, source.description, arrival.description, within.options);
      const setting = expectedSettings({
        source: source.description.setting,
        copy: copy.description.setting,
        migrated: arrival.description.setting,
        empty,
      });
      // The copy has no clients, so its last pass had nothing to do.
      const lastPass = secondsToCopy(1024 * (await sizesIn(source)).busy, arrival.passes);
      return {
        pauseSeconds: Math.round(arrival.pauseSeconds + lastPass),
        description: { ...arrival.description, setting },
        notes: [...arrival.notes, ...notes],
      };
    },
  };
}
