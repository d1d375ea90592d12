import { metadataHostsOf } from '../backup/metadata-store.ts';
import { resumeBackups } from '../backup/restore/schedules.ts';
import { commandLine } from '../base/commands.ts';
import type { OperationContext } from '../base/context.ts';
import type { Rollout } from '../base/facts/unfinished-upgrade.ts';
import { shellQuote } from '../base/text.ts';
import { noted } from '../base/warning.ts';
import { accepts } from '../custody/risks.ts';
import { backupMethodOf } from '../databases/backup-methods.ts';
import { rulesOf, upgradeOf } from '../databases/day-two.ts';
import { databaseOf } from '../databases/identify.ts';
import {
  compare,
  isPatchReversible,
  type ReleaseRules,
  seriesOf,
  versionIn,
  whyNoPath,
} from '../databases/upgrade-paths.ts';
import { PROFILES } from '../members/index.ts';
import { responds } from '../members/verdicts.ts';
import { dataImage, leadersOf, type PolicySnapshot, reportOf } from '../policy/snapshot.ts';
import { hasMembers, isSharded, readPartners } from '../workload/partners.ts';
import { type ChangeResult, inSequence, NO_WORK, type Run, refuse, type Work } from './change.ts';
import { changeMembers } from './change-members.ts';
import type { ChangeState } from './change-record.ts';
import { backupIn, noteDetails } from './change-record.ts';
import { givenImage, type View } from './gate/view.ts';
import { planMajor, planStart } from './upgrade/conversion/plan.ts';
import { whyUnfit } from './upgrade/fitness.ts';
import { giveUp } from './upgrade/give-up.ts';
import type { UpgradeOptions } from './upgrade/options.ts';
import { planPrerequisites } from './upgrade/prerequisites.ts';
import { planSafeguards } from './upgrade/rehearse.ts';
import { planFinalizing, planRollout, type Target } from './upgrade/rolling.ts';
import { planOrderCheck, planReindexing } from './upgrade/sort-order.ts';
import { recordOn, rolloutOf, withImage } from './upgrade/template.ts';

export type { UpgradeOptions };

export interface UpgradeResult extends ChangeResult {
  /** The address of the backup from before the upgrade. */
  readonly backup?: string;
  /** How to roll back. Absent if that is impossible, or if no member was upgraded. */
  readonly wayBack?: { readonly command: string; readonly losesWrites: boolean };
}

interface Upgrade extends Work {
  /**
   * The release to which the user can roll back. Absent if the former release cannot read the data after the upgrade.
   */
  readonly back?: (Rollout['from'] & Pick<Rollout, 'rebuildsIndexes'>) | undefined;
  /** Absent unless the members are upgraded one at a time. */
  readonly target?: Target;
}

const FINAL = 'no backup is taken for this step, and no earlier release series can read the data afterwards';

const reportsOf = (snapshot: PolicySnapshot) =>
  snapshot.facts.members.flatMap(({ name }) => reportOf(name, snapshot) ?? []).filter(responds);

const releaseRules = ({ profile }: PolicySnapshot): ReleaseRules | undefined =>
  profile && PROFILES.some(({ name }) => name === profile.name) ? rulesOf(profile.name) : undefined;

/**
 * Builds the record of a new upgrade: the old and new image and version, and the update strategy to restore later.
 * @throws OperationError if an upgrade may not begin
 */
function newRollout({ set, snapshot }: View, { image, toVersion }: UpgradeOptions): Rollout {
  const { members, name, namespace } = snapshot.facts;
  const present = dataImage(snapshot.facts.set, snapshot);
  const unfit = members.length === 0 ? 'it is scaled to 0' : whyUnfit(snapshot);
  if (unfit !== null)
    refuse(`an upgrade needs healthy members, but ${unfit}. See: perdure why sts/${name} -n ${namespace}`);
  const other = members.find((each) => givenImage(each, snapshot) !== present);
  if (other !== undefined)
    refuse(
      `${other.name} runs ${givenImage(other, snapshot)}, but the template has ${present}. Put the running image back in the template first`,
    );
  const [has, gets] = [present, image].map(
    (each) => databaseOf(withImage(snapshot.facts.set, present, each))?.database,
  );
  if (has !== gets) refuse(`${image} is not recognized as an image of ${has?.name ?? 'the same program'}`);
  const version = reportsOf(snapshot)[0]?.version?.split(' ')[0] ?? '';
  const rules = releaseRules(snapshot);
  if (
    rules &&
    image !== present &&
    toVersion === undefined &&
    compare(versionIn(present), seriesOf(version, rules) ?? '') !== 0
  )
    refuse(
      `${present} runs version ${version}, so the tag of ${image} may not tell its version either. Pass --to-version`,
    );
  const to = { image, version: image === present ? version : (toVersion ?? versionIn(image)) };
  // Another client may have set a third image during an earlier upgrade, whose OnDelete is not the user's strategy.
  const strategy = recordOn(snapshot.facts.set)?.strategy ?? set.spec.updateStrategy;
  return { from: { image: present, version }, to, strategy };
}

/** The unfinished upgrade that a run with this image has to finish or reverse. */
function resumedBy(image: string, snapshot: PolicySnapshot): Rollout | undefined {
  const present = dataImage(snapshot.facts.set, snapshot);
  const found = rolloutOf(snapshot.facts.set, present);
  const isMixed = snapshot.facts.members.some((each) => (givenImage(each, snapshot) ?? present) !== present);
  if (!found?.isReleased || isMixed) return found;
  // The user may have rolled back since, or may want to go on to a third image. Either starts a new upgrade.
  return present === found.to.image && [found.from.image, present].includes(image) ? found : undefined;
}

/** Returns the target release series. @throws OperationError if a member cannot be upgraded to it */
function checkPath(snapshot: PolicySnapshot, { image, version }: Rollout['to'], rules: ReleaseRules): string {
  const series =
    seriesOf(version, rules) ??
    refuse(`the release series of ${image} is not known. Use a more exact tag, or pass --to-version`);
  const reports = reportsOf(snapshot);
  // An arbiter reports no data format, so use that of any other member. In a database with arbiters, all members have
  // the same format, because it changes only when an upgrade is finalized.
  const shared = reports.find(({ format }) => format !== null)?.format ?? null;
  const [why] = reports.flatMap(
    (report) => whyNoPath({ ...report, format: report.format ?? shared }, version, rules) ?? [],
  );
  return why === undefined ? series : refuse(why);
}

/** @throws OperationError if a replica in another StatefulSet would be older than its leader */
function checkReplicasFirst(snapshot: PolicySnapshot, series: string): void {
  const isOwn = (member: string): boolean => snapshot.facts.members.some(({ name }) => name === member);
  const older = snapshot.data?.members.find(
    ({ name, role, version }) => !isOwn(name) && role === 'follower' && compare(version ?? '0', series) < 0,
  );
  if (older !== undefined && leadersOf(snapshot).some(isOwn))
    refuse(`replicas go first: upgrade the StatefulSet of ${older.name}`);
}

function wayBackRisk(isReversible: boolean, hasBackup: boolean, rules: ReleaseRules | undefined): string {
  const restore = hasBackup
    ? 'going back means restoring the backup, which loses all later writes'
    : 'there is no way back';
  if (rules === undefined)
    return `the version path of this workload is not known. If the former image cannot read the data afterwards, ${restore}`;
  if (isReversible) return 'the former image can still read the data afterwards';
  if (rules.mayBeOneWay)
    return `even a patch release may be irreversible. If the former image cannot read the data afterwards, ${restore}`;
  return rules.defersFormat ? `once it is finalized, ${restore}. --no-finalize defers that` : restore;
}

/**
 * Refuses to upgrade one part of a sharded cluster to a new release series. Refuses any upgrade if `sharded` is null,
 * which means that no member reported whether the cluster is sharded.
 */
export function checkSharding(sharded: boolean | null, isNewSeries: boolean): void {
  if (sharded === null) refuse('no member says whether it is a part of a sharded cluster');
  if (sharded && isNewSeries)
    refuse('a sharded cluster must be upgraded as a whole: config servers, shards, then routers. Follow its manual');
}

async function plan(
  run: Run,
  view: View,
  options: UpgradeOptions,
  earlier: ChangeState | undefined,
  sharded: boolean | null,
): Promise<Upgrade> {
  const { snapshot } = view;
  const { image, name } = options;
  const present = dataImage(snapshot.facts.set, snapshot);
  const begun = resumedBy(image, snapshot);
  const rules = releaseRules(snapshot);
  noteDetails(run, 'upgrade', { backup: begun?.backup ?? (image === present ? backupIn(earlier) : undefined) });
  if (!/^[\w][\w./:@-]*$/.test(image)) refuse(`"${image}" is not the name of an image`);
  if (earlier?.keptVolumes.length && image === present) return planStart({ image, series: undefined });
  const rollout = begun ?? newRollout(view, options);
  const { from, to } = rollout;
  const wanted =
    [to, from].find((each) => each.image === image) ??
    refuse(
      `the upgrade of sts/${name} to ${to.image} is unfinished. Run the command with that image, or with ${from.image} to go back`,
    );
  const series = rules && checkPath(snapshot, wanted, rules);
  const isNewSeries = series !== undefined && compare(from.version, series) < 0;
  if (begun === undefined) checkSharding(sharded, isNewSeries);
  const { converter, sortOrder, finalizer } = upgradeOf(snapshot.profile?.name);
  const upkeep = {
    steps: [],
    risks: noted('next-step', [
      'put the new image in your manifests or Helm values too, and suspend any GitOps sync until then',
    ]),
  };
  if (isNewSeries && converter) return inSequence(await planMajor(run, view, options, series, converter), upkeep);
  if (options.pgdata !== undefined && image !== present)
    refuse('--pgdata applies only to a new major version of PostgreSQL');
  const finalizing = rules && series && options.finalize !== false ? planFinalizing(view, series, rules) : NO_WORK;
  if (begun === undefined && image === present)
    return inSequence(finalizing, {
      steps: [],
      risks: noted(
        'fact',
        finalizing.steps.map(() => FINAL),
      ),
    });
  if (isNewSeries && !snapshot.profile?.votes) checkReplicasFirst(snapshot, series);
  const rebuildsIndexes =
    sortOrder !== undefined && (rollout.rebuildsIndexes === true || accepts(options, 'sort-order'));
  const target = { image, series };
  const rolling = await planRollout(
    run,
    view,
    target,
    { ...rollout, ...(rebuildsIndexes && { rebuildsIndexes }) },
    begun !== undefined,
    inSequence(isNewSeries ? finalizing : NO_WORK, rebuildsIndexes ? planReindexing(sortOrder) : NO_WORK),
  );
  if (wanted === from) return { ...rolling, target };
  const hasFormat = (snapshot.data?.members ?? []).some(({ format }) => format !== null);
  const isReversible =
    rules !== undefined &&
    (isNewSeries
      ? rules.defersFormat === true && hasFormat && finalizing.steps.length === 0
      : isPatchReversible(from.version, rules));
  const back = isReversible ? { ...from, rebuildsIndexes } : undefined;
  const isPartial = backupMethodOf(snapshot.profile)?.partial !== undefined;
  if (begun !== undefined) {
    const first =
      begun.backup === undefined ? 'took none either' : `saved ${begun.backup}; check that you still have it`;
    if (options.store !== false)
      run.context.warn('next-step', `a resumed upgrade takes no backup. The first run ${first}`);
    const risks = [wayBackRisk(isReversible, begun.backup !== undefined && !isPartial, rules)];
    return { ...inSequence(rolling, { steps: [], risks: noted('fact', risks) }), back, target };
  }
  const isPrepared = isNewSeries && finalizer?.isPrerequisite;
  const work = inSequence(
    await planPrerequisites(run, view, rollout),
    sortOrder && series !== undefined && !rebuildsIndexes
      ? await planOrderCheck(run, view, options, series, sortOrder)
      : NO_WORK,
    planSafeguards(view, options, {
      series,
      upgraded: (set) => withImage(set, present, image),
      repair: rebuildsIndexes ? (copy) => copy.run(sortOrder.reindex) : undefined,
    }),
    isPrepared ? planFinalizing(view, seriesOf(from.version, rules!)!, rules!) : NO_WORK,
    rolling,
    { steps: [], risks: noted('fact', [wayBackRisk(isReversible, options.store !== false && !isPartial, rules)]) },
    upkeep,
  );
  return { ...work, back, target };
}

export function wayBackFrom(
  { name, keptVolumes: [kept], ...result }: ChangeResult,
  back: Upgrade['back'],
  backup: string | undefined,
  keyFile: string | undefined,
  hasPartners: boolean,
): UpgradeResult['wayBack'] {
  if (kept !== undefined) return { command: commandLine(`volumes use ${kept}`, result), losesWrites: true };
  if (back !== undefined) {
    const flags = {
      image: back.image,
      'to-version': versionIn(back.image) !== back.version && back.version,
      accept: back.rebuildsIndexes && 'sort-order',
    };
    return { command: commandLine(`upgrade sts/${name}`, result, flags), losesWrites: false };
  }
  // A database that spans several StatefulSets cannot be restored in place, so suggest a new namespace for it.
  const [flag, place] = hasPartners
    ? ['', { ...result, namespace: `${result.namespace}-restored` }]
    : [' --in-place', result];
  return backup === undefined
    ? undefined
    : {
        command: commandLine(`restore ${shellQuote(backup)}${flag}`, place, { 'key-file': keyFile }),
        losesWrites: true,
      };
}

/** Checks the version path, backs up, rehearses on a restored copy, and then upgrades. @throws OperationError */
export async function upgrade(options: UpgradeOptions, context: OperationContext): Promise<UpgradeResult> {
  let planned: { readonly run: Run; readonly work: Upgrade; readonly view: View } | undefined;
  let hasPartners = false;
  const result = await changeMembers(context, options, {
    details: { operation: 'upgrade', backup: undefined, managedFields: undefined },
    command: commandLine(`upgrade sts/${options.name}`, options, {
      image: options.image,
      pgdata: options.pgdata,
      'no-finalize': options.finalize === false,
    }),
    mayUndo: true,
    needsHealth: true,
    async plan(run, view, earlier) {
      const { facts, profile } = view.snapshot;
      const sharded = await isSharded(run.context, facts.set, profile);
      // One part of a sharded cluster can be neither restored nor finalized by itself.
      const usable = sharded ? { ...options, rehearsal: false, finalize: false } : options;
      planned = { run, view, work: await plan(run, view, usable, earlier, sharded) };
      hasPartners =
        sharded ||
        (await readPartners(run.context, facts.set, profile)).some(hasMembers) ||
        (await metadataHostsOf(run.context, facts.set, profile)).length > 0;
      return planned.work;
    },
    async afterFailure(run) {
      if (planned?.work.target)
        await giveUp(run, planned.view, planned.work.target, planned.run.context.signal.aborted);
    },
  });
  if (result.done && result.keptVolumes.length > 0 && planned !== undefined)
    await resumeBackups(planned.run.context, [{ namespace: options.namespace, set: planned.view.snapshot.facts.set }], {
      wereLost: false,
    });
  const backup = backupIn(planned?.run.journal.state);
  const whole = backupMethodOf(planned?.view.snapshot.profile)?.partial ? undefined : backup;
  const wayBack = result.done
    ? wayBackFrom(result, planned?.work.back, whole, options.keyFile, hasPartners)
    : undefined;
  return { ...result, ...(backup && { backup }), ...(wayBack && { wayBack }) };
}
