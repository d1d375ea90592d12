// Plans an upgrade to another major version, which cannot open the present data directory.

import { CONFIG_MAPS, PODS } from '../../../../client/resources.ts';
import { withPod } from '../../../backup/restore/isolation.ts';
import { stopLoader } from '../../../backup/restore/load.ts';
import type { DatabaseRun, Run as Restore } from '../../../backup/restore/run.ts';
import { commandLine } from '../../../base/commands.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { nullIfMissing } from '../../../base/reads.ts';
import { requestedBytes, suggestJob } from '../../../base/running-job.ts';
import { listed } from '../../../base/text.ts';
import { noted } from '../../../base/warning.ts';
import { record } from '../../../custody/custodian.ts';
import { advanced } from '../../../custody/decide.ts';
import { accepts } from '../../../custody/risks.ts';
import { successorOf } from '../../../custody/swap/bindings.ts';
import { checkSwappable } from '../../../custody/swap/preflight.ts';
import { checkReplicaSets } from '../../../custody/swap/replica-sets.ts';
import { backupMethodOf } from '../../../databases/backup-methods.ts';
import type { Converter, Recipe } from '../../../databases/converter.ts';
import { whyUnique } from '../../../members/health.ts';
import { containerFor } from '../../../members/index.ts';
import { Movers, PENDING_MS } from '../../../movers/mover.ts';
import { allMembers, standbySetIn } from '../../../policy/sets.ts';
import { dataImage, leadersOf, reportOf } from '../../../policy/snapshot.ts';
import { nameOf } from '../../../workload/objects.ts';
import { permissions } from '../../../workload/permissions.ts';
import { memberResources } from '../../../workload/pods/helper-pod.ts';
import { namesNeeded } from '../../../workload/references.ts';
import { surveyOf } from '../../../workload/survey.ts';
import { memberOf } from '../../../workload/transfer/member.ts';
import { templateNames, volumesOf } from '../../../workload/volumes.ts';
import { firstMember } from '../../../workload/workload.ts';
import { inSequence, NO_WORK, type Run, refuse, type Step, type Work } from '../../change.ts';
import { planStops } from '../../gate/evict.ts';
import { look, type View } from '../../gate/view.ts';
import { setsOf, whyNotReplaceable } from '../../set/replace.ts';
import { planSwitchover } from '../../switchover.ts';
import { checkNewClaims } from '../../volumes/quota.ts';
import { claimInService, KEEPS_VOLUMES } from '../../volumes/swap.ts';
import type { UpgradeOptions } from '../options.ts';
import { overrule } from '../prerequisites.ts';
import { planSafeguards } from '../rehearse.ts';
import { confirmUpgraded, type Target } from '../rolling.ts';
import { withContainers, withImage } from '../template.ts';
import { type Conversion, startConverter } from './converter.ts';
import { cutOver } from './cut-over.ts';
import { managerRecords } from './managed.ts';
import { roomFor } from './room.ts';

const claimOf = (set: StatefulSet, member: string, volume: string | undefined): string | undefined =>
  volumesOf(set, member).find(({ name }) => name === volume)?.persistentVolumeClaim?.claimName;

async function clonesPrimary(
  { context, options: { namespace } }: Run,
  set: StatefulSet,
  sign: RegExp,
): Promise<boolean> {
  const scripts = [...namesNeeded(set).configMaps].map((name) =>
    context.client.get({ ...CONFIG_MAPS, namespace }, name).catch(nullIfMissing),
  );
  return sign.test(JSON.stringify([set.spec.template.spec, await Promise.all(scripts)]));
}

/**
 * Returns the member whose volumes are converted, and checks that all others, which get empty volumes, will copy it again.
 * It is the first member, because an empty one would hold up the start of the rest. Under a failover manager and
 * `Parallel`, it is whichever member leads.
 * @throws OperationError
 */
async function choosePrimary(run: Run, view: View, converter: Converter): Promise<string> {
  const { snapshot } = view;
  const { set, members, name } = snapshot.facts;
  const managed = whyNotReplaceable(view.set);
  if (managed !== undefined) refuse(managed);
  const { manager } = converter;
  if (manager !== undefined && manager.tenureIn(await managerRecords(run, view)) === undefined)
    refuse(
      `${manager.name} keeps its state outside this namespace, where it cannot be replaced for the new version. Follow ${manager.name}'s own procedure`,
    );
  const leader = leadersOf(snapshot).join();
  const mayLead = manager === undefined ? [firstMember(set)] : members.map((each) => each.name);
  if (!mayLead.includes(leader))
    refuse(
      `only ${firstMember(set)} keeps its data in a major upgrade, but the primary is ${listed(leadersOf(snapshot)) || 'not in this StatefulSet'}`,
    );
  const following = [...members, ...(standbySetIn(snapshot)?.members ?? [])];
  const outside = allMembers(snapshot).find((each) => !following.includes(each));
  if (outside !== undefined)
    refuse(
      `${outside.name} could not follow the new version. Scale its StatefulSet to 0 first, and give it the new image and empty claims afterwards`,
    );
  const held = snapshot.data?.members.find(
    ({ link }) => link?.known && (link.value.delayed || (link.value.receiving && !link.value.applying)),
  );
  if (held !== undefined && !accepts(run.options, 'replica-data'))
    refuse(
      `${held.name} is paused or delayed, so it may hold rows that were deleted since, and it would start empty. Save what you need, and pass --accept replica-data`,
    );
  const replicas = (snapshot.data?.members ?? []).filter((each) => each.name !== leader);
  const [unique] = replicas.flatMap((each) => whyUnique(each) ?? []);
  if (unique !== undefined && !accepts(run.options, 'replica-data'))
    refuse(`${unique.message}, and it would start empty. Save what you need, and pass --accept replica-data`);
  if (members.length > 1 && manager === undefined && !(await clonesPrimary(run, set, converter.clonesPrimary)))
    refuse(
      `the replicas get empty volumes, and nothing in sts/${name} or its ConfigMaps shows that they then copy the primary. Scale it to 1 first`,
    );
  return set.spec.podManagementPolicy === 'Parallel' ? leader : firstMember(set);
}

export function planStart(target: Target): Work {
  const run = async (within: Run): Promise<void> => {
    const wayBack = commandLine(`volumes use ${within.journal.state.keptVolumes?.at(-1)}`, within.options);
    try {
      const { set, snapshot } = await look(within, { query: false });
      for (const { name } of snapshot.facts.members) await confirmUpgraded(within, name, target);
      await record(within.context, { namespace: within.options.namespace, workload: set }, advanced);
    } catch (error) {
      within.context.warn(
        'unfinished',
        `the new version stays in service, since clients may have written to it. To go back without those writes: ${wayBack}`,
      );
      throw error;
    }
  };
  return { steps: [{ name: 'check', description: 'wait until the primary and its replicas are healthy', run }] };
}

async function convertCopy(restore: Restore, conversion: Conversion): Promise<void> {
  const { set } = restore.target;
  await stopLoader(restore as DatabaseRun);
  const { convert } = await startConverter(restore, conversion, {
    set,
    claimOf: (volume) => claimOf(set, firstMember(set), volume)!,
  });
  await convert();
}

/**
 * Queries the primary for what the conversion needs: its version, its settings and the location of its files.
 * @throws OperationError if the database cannot be converted
 */
async function inspect(
  { context }: Run,
  { snapshot }: View,
  options: UpgradeOptions,
  to: string,
  converter: Converter,
): Promise<Omit<Conversion, 'primary'>> {
  const { set, members } = snapshot.facts;
  const profile = snapshot.profile!;
  const primary = memberOf(context, set, profile, leadersOf(snapshot)[0]!);
  const from = reportOf(primary.name, snapshot)?.format ?? refuse(`${primary.name} does not report its version`);
  const survey = await surveyOf(primary, backupMethodOf(profile)!.survey!, containerFor(set, profile)!);
  const stray = survey.data.find(({ volume = '' }) =>
    members.length > 1 ? !templateNames(set).includes(volume) : !claimOf(set, primary.name, volume),
  );
  if (stray !== undefined) refuse(`${stray.path} is not on a claim of ${primary.name} alone`);
  const isFromChart = /helm\.sh\/|"Helm"/.test(JSON.stringify([set.metadata.labels, set.metadata.annotations]));
  const recipe = await converter.inspect({
    primary,
    files: survey,
    from,
    to,
    image: options.image,
    replicas: members.length - 1 + (standbySetIn(snapshot)?.members.length ?? 0),
    dataPath: options.pgdata,
    isFromChart,
  });
  for (const accepted of overrule(recipe.objections, options)) context.warn('accepted', accepted);
  return {
    product: converter.product,
    tool: converter.tool,
    ...(converter.manager && { manager: converter.manager }),
    profile,
    from,
    to,
    image: options.image,
    patienceMs: options.pendingTimeoutMs ?? PENDING_MS,
    recipe,
    resources: memberResources(withPod(set, (members[0]?.pod ?? set.spec.template).spec)),
    volumes: [...new Set(survey.data.map(({ volume }) => volume!))],
  };
}

function risksOf(recipe: Recipe, replicas: number): readonly string[] {
  return [
    'all members stop together, whatever their disruption budget',
    ...(replicas > 0
      ? [
          'the replicas start empty and copy the primary, so they lose their own settings, such as a delay. Synchronous commits wait for that',
        ]
      : []),
    ...recipe.risks,
    'going back means returning to the old volumes, which lack all later writes',
    'an archived log cannot continue across the upgrade, so take a new backup afterwards',
    KEEPS_VOLUMES,
  ];
}

/** Plans the upgrade to the major version `to`. @throws OperationError if the upgrade is not possible */
export async function planMajor(
  run: Run,
  view: View,
  options: UpgradeOptions,
  to: string,
  converter: Converter,
): Promise<Work> {
  const { namespace, image } = options;
  const { set, members } = view.snapshot.facts;
  const primary = await choosePrimary(run, view, converter);
  const switchover = leadersOf(view.snapshot).includes(primary) ? NO_WORK : planSwitchover(view, primary);
  const conversion = { ...(await inspect(run, view, options, to, converter)), primary };
  const replicas = members.map(({ name }) => name).filter((name) => name !== primary);
  const [ofLeader = [], ...ofReplicas] = await Promise.all(
    [primary, ...replicas].map((name) =>
      Promise.all(conversion.volumes.map((volume) => claimInService(run, claimOf(set, name, volume)!))),
    ),
  );
  const [claims, emptyClaims] = [ofLeader.map(successorOf), ofReplicas.flat().map(successorOf)];
  await checkNewClaims(run, [...claims, ...emptyClaims]);
  await checkSwappable(run.context, namespace, view.set, [...claims, ...emptyClaims].map(nameOf));
  await checkReplicaSets(run.context, set);
  const movers = new Movers(run, set, options, null);
  await movers.admit();
  const room = await roomFor(run, movers, view.snapshot.facts, { present: ofLeader, claims }, conversion);
  // Check that each member could be evicted, although the upgrade stops them all together. A disruption budget or
  // DataPolicy that forbids stopping one member also forbids stopping all of them.
  const { risks = [] } = await planStops(
    { ...run, options: { ...options, accept: [...(options.accept ?? []), 'downtime'] } },
    view,
    members.toReversed(),
  );
  const upgraded = (each: StatefulSet): StatefulSet =>
    withContainers(withImage(each, dataImage(set, view.snapshot), image), conversion.recipe.adapt);
  const convert: Step = {
    name: 'convert',
    description: `copy ${listed(claims.map(nameOf))}, stop all members, run ${converter.tool} on the copy, and start ${image} on it`,
    run: (within) => cutOver(within, { planned: view, conversion, claims, emptyClaims, room, upgraded }, options),
  };
  const needs = [
    ...permissions(setsOf(run), 'create', 'update', 'patch', 'delete'),
    ...permissions({ ...PODS, namespace }, 'create', 'delete'),
  ];
  return inSequence(
    planSafeguards(view, options, { series: to, upgraded, convert: (restore) => convertCopy(restore, conversion) }),
    switchover,
    {
      steps: [convert],
      downtime: 'all',
      volumeSets: 2,
      risks: [
        ...noted('fact', risksOf(conversion.recipe, replicas.length)),
        ...risks,
        ...noted('fallback', room.risks),
        ...noted('fact', suggestJob(run.context, requestedBytes(set.spec.volumeClaimTemplates ?? []))),
      ],
      needs,
    },
    planStart({ image, series: to }),
  );
}
