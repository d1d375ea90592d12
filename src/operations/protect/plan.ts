import { controllerOf } from '../../client/meta.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { BackupSchedule } from '../base/backup-schedule.ts';
import { OperationError } from '../base/context.ts';
import { policyFor, setsOf } from '../base/data-policy.ts';
import { selects } from '../base/facts/selects.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { Recognition, StatefulSet } from '../base/observed.ts';
import { isMarked } from '../base/protect-mark.ts';
import type { Reason } from '../base/reason.ts';
import { specError } from '../base/schedule-times.ts';
import { standbySetName } from '../base/standby-set.ts';
import type { World } from '../base/world.ts';
import { backupMethodOf } from '../databases/backup-methods.ts';
import { electsLeader } from '../databases/failover.ts';
import type { DataProfile } from '../databases/profile.ts';
import { NO_SHELL } from '../databases/shell/script.ts';
import { type LoginSecret, loginAdvice } from '../members/init-login.ts';
import { annotationAdvice, failoverManagerOf } from '../members/recognize.ts';
import { backsUp } from '../workload/schedules.ts';
import { isDeployment, referenceTo } from '../workload/workload.ts';
import { withoutShellAdvice } from './backup-method.ts';
import { addressOf, backupObjects, jobStoreOf, objectsAround } from './backup-objects.ts';
import { drainGaps } from './drains.ts';
import { grantsFor } from './identity.ts';
import { hasDeclinedLog } from './manifests.ts';
import type { Order, ProtectOptions, ProtectPlan } from './options.ts';
import { gap } from './reasons.ts';
import { caOf, caText } from './store-access.ts';

/** The facts that a plan is based on. The lists hold the objects in the StatefulSet's namespace. */
export interface ProtectFacts {
  readonly set: StatefulSet;
  /** The objects around a StatefulSet. Undefined for a Deployment. */
  readonly world?: World | undefined;
  readonly profile: DataProfile | undefined;
  /** What the database members report. Undefined if no profile matches, or no member is running. */
  readonly data: SetDataFacts | undefined;
  /** The Secret of an init container, if the members accept no other password. */
  readonly login?: LoginSecret | undefined;
  /** What runs in a workload whose image has no profile. If `profile` is set too, the workload is to be annotated. */
  readonly recognized?: Recognition | undefined;
  readonly whyNotAnnotated?: string | undefined;
  readonly lacksShell?: boolean;
  /** The members cannot be queried until they are lent a shell, which needs the user's confirmation. */
  readonly awaitsShell?: boolean;
  readonly policies: readonly KubeObject[];
  readonly budgets: readonly KubeObject[];
  readonly schedules: readonly BackupSchedule[];
  /** The claims that the pod template names. */
  readonly namedClaims: readonly KubeObject[];
  readonly accountSecrets?: readonly string[];
  /** The namespace's Pod Security labels. The restore test's namespace gets them, to admit the same pods. */
  readonly podSecurity: Readonly<Record<string, string>>;
}

/** `wanted` lists all objects that should protect the StatefulSet, whether or not they already exist. */
export type Protection = Omit<ProtectPlan, 'create' | 'keep' | 'manifests'> & {
  readonly wanted: readonly KubeObject[];
};

/** Picks an unused name, because an existing object with the StatefulSet's name may belong to something else. */
function freeName(name: string, others: readonly KubeObject[]): string {
  const names = [name, ...others.map((_, index) => `${name}-${index + 2}`)];
  return names.find((each) => !others.some(({ metadata }) => metadata.name === each))!;
}

function newPolicy({ namespace, name }: ProtectOptions, { policies, login }: ProtectFacts): KubeObject {
  const own = freeName(name, policies);
  return {
    ...{ apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: own, namespace } },
    spec: {
      ...(own !== name && { sets: [name] }),
      ...(login && { connection: { secret: login } }),
      rollout: { soakSeconds: 10 },
    },
  };
}

const newBudget = ({ namespace, name }: ProtectOptions, { set, budgets }: ProtectFacts): KubeObject => ({
  ...{ apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', metadata: { name: freeName(name, budgets), namespace } },
  spec: { maxUnavailable: 1, selector: set.spec.selector },
});

function scheduleGaps(
  schedule: BackupSchedule | undefined,
  profile: DataProfile | undefined,
  { whyNoLog: why }: Order,
): readonly Reason[] {
  if (schedule === undefined) return [gap.NoBackups({})];
  const { store, storeClaim, encryptionKey, backup, log, test, suspend } = schedule.spec;
  const named = { schedule: schedule.metadata.name ?? '' };
  return [
    suspend && gap.ScheduleSuspended(named),
    test === undefined && gap.NoRestoreTest(named),
    storeClaim !== undefined && gap.StoreInCluster({ claim: storeClaim }),
    encryptionKey === undefined && !store.startsWith('restic:') && gap.NotEncrypted({}),
    backup.volumes === 'only'
      ? backupMethodOf(profile) && gap.CopiesVolumes(named)
      : log === undefined &&
        backupMethodOf(profile)?.log !== undefined &&
        (why === undefined ? gap.LogDeclined({}) : gap.NoLogShipping({ why })),
  ].flatMap((each) => each || []);
}

/**
 * Returns the members that accepted the profile's login. The login is checked up front, because a DataPolicy that
 * cannot log in would hold every rollout and drain.
 */
function loggedIn({ name }: ProtectOptions, { set, profile, data, awaitsShell }: ProtectFacts): readonly string[] {
  if (profile === undefined || awaitsShell) return [];
  const own = data?.members.filter((member) => isDeployment(set) || member.name.replace(/-\d+$/, '') === name) ?? [];
  const [first] = own;
  if (first === undefined)
    throw new OperationError(`${referenceTo(set)} has no running pod. Run "perdure why ${referenceTo(set)}"`);
  const names = own.filter(({ silent }) => silent === undefined).map((member) => member.name);
  if (names.length > 0) return names;
  if (NO_SHELL.test(first.silent ?? ''))
    throw new OperationError(`cannot query ${first.name}: ${first.silent}\n${withoutShellAdvice(set)}`);
  const advice = isDeployment(set)
    ? ''
    : '\nIf it needs another login, port or timeout, first create a DataPolicy with spec.connection (docs/profiles.md).';
  throw new OperationError(`profile ${profile.name} cannot query ${first.name}: ${first.silent}${advice}`);
}

/** @throws OperationError if an option conflicts with the settings of an existing schedule */
function refuseOtherSettings(options: ProtectOptions, { metadata, spec }: BackupSchedule): void {
  const { store, namespace } = options;
  // An address without a path matches any directory on that claim.
  const isSame = store === undefined || store === (spec.storeClaim ? `pvc:${spec.storeClaim}` : spec.store);
  const settings = [
    ['store', isSame ? undefined : addressOf(jobStoreOf(store, namespace), namespace), addressOf(spec, namespace)],
    ['credentials-secret', options.credentialsSecret, spec.credentialsSecret],
    ['encryption-secret', options.encryptionSecret, spec.encryptionKey?.secret],
    ['store-ca', options.storeCa && caText(caOf(options.storeCa)), spec.storeCA && caText(spec.storeCA)],
    ['restic-image', options.resticImage, spec.resticImage],
    ['schedule', options.schedule, spec.backup.schedule],
    ['test-schedule', options.testSchedule, spec.test?.schedule],
    ['log-schedule', options.logSchedule, spec.log?.schedule],
    ['accept', options.accept?.find((id) => !spec.accept?.includes(id)), spec.accept?.join(', ')],
    ['no-log', options.log === false ? 'none' : undefined, spec.log?.schedule ?? 'none'],
  ];
  const [flag, , present = 'none'] = settings.find(([, given, has]) => given !== undefined && given !== has) ?? [];
  if (flag !== undefined)
    throw new OperationError(
      `--${flag} differs from BackupSchedule ${metadata.name}, which has ${present}. Edit that, or delete it and run this again; its backups stay`,
    );
}

const scheduleOf = ({ set, schedules }: ProtectFacts): BackupSchedule | undefined =>
  schedules.find((each) => backsUp(each, set));

const hasLog = ({ profile }: ProtectFacts): boolean => backupMethodOf(profile)?.log !== undefined;

/** Whether the database has a log, and neither an option nor a schedule has decided on it. */
export function isLogOpen({ store, log, logSchedule, saved }: Order, facts: ProtectFacts): boolean {
  if (log === false || (logSchedule ?? saved) !== undefined || !hasLog(facts)) return false;
  const found = scheduleOf(facts);
  if (found === undefined) return store !== undefined;
  return isMarked(found) && !hasDeclinedLog(found) && (found.spec.log ?? found.spec.backup.volumes) === undefined;
}

/** Whether an option or a schedule asks for the log. */
export const shipsLog = ({ log, logSchedule, saved }: Order, facts: ProtectFacts): boolean =>
  log !== false && hasLog(facts) && (logSchedule ?? (scheduleOf(facts) ?? saved)?.spec.log) !== undefined;

/**
 * Plans the objects that protect a workload.
 * @throws OperationError if no member accepts the login, or an option is invalid
 */
export function planProtection(options: Order, facts: ProtectFacts): Protection {
  const { namespace, name, store, logSchedule, kind = 'StatefulSet' } = options;
  const { set, profile, data, policies, budgets, schedules, login, recognized } = facts;
  const members = loggedIn(options, facts);
  if (logSchedule !== undefined && options.log === false)
    throw new OperationError('--log-schedule and --no-log cannot be combined');
  if (logSchedule !== undefined && backupMethodOf(profile)?.log === undefined)
    throw new OperationError(`the log of ${referenceTo(set)} cannot be shipped. Omit --log-schedule`);
  // By default, create no DataPolicy or PodDisruptionBudget for a StatefulSet that another operator controls. A raised
  // partition or a denied pod deletion could stall that operator's own rollouts.
  const owner = options.gateOwned ? undefined : controllerOf(set);
  const isGated = !owner && !isDeployment(set);
  const present = isDeployment(set) ? undefined : policyFor(namespace, name, policies);
  const policy = present ?? (profile && isGated ? newPolicy(options, facts) : undefined);
  if (login !== undefined && (present !== undefined || policy === undefined))
    throw new OperationError(
      `the members reject the login. ${loginAdvice(login)}, and let the operator read it (docs/operator.md#permissions)`,
    );
  const manager = recognized?.manager ?? failoverManagerOf(set, profile?.name);
  // Reuse an existing PodDisruptionBudget, because a second budget for the same pods would make every eviction fail.
  const budget = budgets.find(({ spec }) => selects(spec.selector, set.spec.template.metadata?.labels));
  const found = scheduleOf(facts);
  const addsLog = found && isMarked(found) && found.spec.log === undefined ? logSchedule : undefined;
  const existing = found && addsLog ? { ...found, spec: { ...found.spec, log: { schedule: addsLog } } } : found;
  const invalid = existing && addsLog && specError(existing.spec);
  if (invalid) throw new OperationError(`invalid ${invalid}`);
  if (isDeployment(set) && (existing ?? store) === undefined)
    throw new OperationError('a Deployment gets only backups. Pass --store');
  if (existing !== undefined) refuseOtherSettings(options, existing);
  const backups =
    existing !== undefined
      ? isMarked(existing)
        ? objectsAround(facts, existing, options)
        : [existing]
      : store === undefined
        ? []
        : backupObjects(facts, freeName(options.saved?.name ?? name, schedules), { ...options, store });
  const schedule = backups.at(-1) as BackupSchedule | undefined;
  const covered = policy === undefined ? [] : [...setsOf(policy), standbySetName(name)];
  const apart = data?.partners?.filter((each) => !covered.includes(each)) ?? [];
  const unprotected = [
    isDeployment(set)
      ? gap.DeploymentUngated({})
      : owner && !policy && gap.OwnedByOperator({ owner: `${owner.kind} ${owner.name}` }),
    profile === undefined &&
      gap.NoProfile(recognized ? { advice: annotationAdvice(recognized), why: facts.whyNotAnnotated } : {}),
    facts.awaitsShell && gap.NotChecked({ what: 'the login, which needs a lent shell' }),
    manager && (electsLeader(set, profile?.name) ? gap.FailoverOnRestart : gap.UnknownFailoverManager)({ manager }),
    ...(data?.members ?? []).map(({ name: member, silent: why }) => why && gap.MemberNotQueried({ member, why })),
    ...(data?.absent ?? []).map((member) => gap.MemberNotQueried({ member, why: 'it is not running' })),
    apart.length > 0 && gap.PartnersUncovered({ sets: apart }),
    set.spec.replicas === 1 && !data?.partners?.length && gap.SingleMember({}),
    ...drainGaps(facts, facts.awaitsShell ? undefined : policy),
    ...scheduleGaps(schedule, profile, options),
  ].flatMap((each) => each || []);
  const lacksKeys = options.identity !== undefined || (existing ?? options.credentialsSecret) === undefined;
  const grants = schedule && lacksKeys ? grantsFor(schedule, options.identity) : [];
  return {
    ...(grants.length > 0 && { grants }),
    ...(addsLog && { addsLog }),
    ...((facts.awaitsShell || (facts.lacksShell && schedule)) && { lendsShell: true }),
    ...(recognized && profile && { addsProfile: profile.name }),
    kind,
    namespace,
    name,
    profile: profile?.name ?? null,
    loggedIn: members,
    ...{ policy: policy?.metadata.name ?? null, schedule: schedule?.metadata.name ?? null, unprotected },
    wanted: [policy ?? [], budget ?? (isGated ? newBudget(options, facts) : []), backups].flat(),
  };
}
