import { controllerOf } from '../../client/meta.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type BackupSchedule, covers } from '../base/backup-schedule.ts';
import { OperationError } from '../base/context.ts';
import { policyFor, setsOf } from '../base/data-policy.ts';
import { selects } from '../base/facts/selects.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import type { DataProfile } from '../databases/profile.ts';
import { backupObjects, objectsAround } from './backup-objects.ts';
import { isMarked } from './manifests.ts';
import type { ProtectOptions, ProtectPlan } from './options.ts';
import { gap } from './reasons.ts';

/** The facts that a plan is based on. The lists hold the objects in the StatefulSet's namespace. */
export interface ProtectFacts {
  readonly set: StatefulSet;
  readonly profile: DataProfile | undefined;
  /** What the database members report. Undefined if no profile matches, or no member is running. */
  readonly data: SetDataFacts | undefined;
  readonly policies: readonly KubeObject[];
  readonly budgets: readonly KubeObject[];
  readonly schedules: readonly BackupSchedule[];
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

function newPolicy({ namespace, name }: ProtectOptions, { policies }: ProtectFacts): KubeObject {
  const own = freeName(name, policies);
  return {
    ...{ apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: own, namespace } },
    spec: { ...(own !== name && { sets: [name] }), rollout: { soakSeconds: 10 } },
  };
}

const newBudget = ({ namespace, name }: ProtectOptions, { set, budgets }: ProtectFacts): KubeObject => ({
  ...{ apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', metadata: { name: freeName(name, budgets), namespace } },
  spec: { maxUnavailable: 1, selector: set.spec.selector },
});

function scheduleGaps(schedule: BackupSchedule | undefined, profile: DataProfile | undefined): readonly Reason[] {
  if (schedule === undefined) return [gap.NoBackups({})];
  const { store, storeClaim, encryptionKey, backup, log, test, suspend } = schedule.spec;
  const named = { schedule: schedule.metadata.name ?? '' };
  return [
    suspend && gap.ScheduleSuspended(named),
    test === undefined && gap.NoRestoreTest(named),
    storeClaim !== undefined && gap.StoreInCluster({ claim: storeClaim }),
    backup.withSecrets && encryptionKey === undefined && !store.startsWith('restic:') && gap.NotEncrypted({}),
    log === undefined && profile?.backup?.log !== undefined && gap.NoLogShipping({}),
  ].flatMap((each) => each || []);
}

/**
 * Returns the members that accepted the profile's login. The login is checked up front, because a DataPolicy that
 * cannot log in would hold every rollout and drain.
 */
function loggedIn({ name }: ProtectOptions, { profile, data }: ProtectFacts): readonly string[] {
  if (profile === undefined) return [];
  const own = data?.members.filter((member) => member.name.replace(/-\d+$/, '') === name) ?? [];
  const [first] = own;
  if (first === undefined) throw new OperationError(`sts/${name} has no running pod. Run "perdure why sts/${name}"`);
  const names = own.filter(({ silent }) => silent === undefined).map((member) => member.name);
  if (names.length > 0) return names;
  throw new OperationError(
    `profile ${profile.name} cannot query ${first.name}: ${first.silent}\nIf it needs another login or port, first create a DataPolicy with spec.connection (docs/profiles.md).`,
  );
}

/** @throws OperationError if an option conflicts with the settings of an existing schedule */
function refuseOtherSettings(options: ProtectOptions, { metadata, spec }: BackupSchedule): void {
  const settings = [
    ['store', options.store, spec.storeClaim === undefined ? spec.store : `pvc:${spec.storeClaim}`],
    ['credentials-secret', options.credentialsSecret, spec.credentialsSecret],
    ['encryption-secret', options.encryptionSecret, spec.encryptionKey?.secret],
    ['schedule', options.schedule, spec.backup.schedule],
    ['test-schedule', options.testSchedule, spec.test?.schedule],
    ['log-schedule', options.logSchedule, spec.log?.schedule],
  ];
  const [flag, , present = 'none'] = settings.find(([, given, has]) => given !== undefined && given !== has) ?? [];
  if (flag !== undefined)
    throw new OperationError(
      `--${flag} differs from BackupSchedule ${metadata.name}, which has ${present}. Edit that, or delete it and run this again; its backups stay`,
    );
}

/**
 * Plans the objects that protect a StatefulSet.
 * @throws OperationError if no member accepts the login, or an option is invalid
 */
export function planProtection(options: ProtectOptions, facts: ProtectFacts): Protection {
  const { namespace, name, store } = options;
  const { set, profile, data, policies, budgets, schedules, podSecurity } = facts;
  const members = loggedIn(options, facts);
  if (options.logSchedule !== undefined && profile?.backup?.log === undefined)
    throw new OperationError(`the log of sts/${name} cannot be shipped. Omit --log-schedule`);
  // By default, create no DataPolicy or PodDisruptionBudget for a StatefulSet that another operator controls. A raised
  // partition or a denied pod deletion could stall that operator's own rollouts.
  const owner = options.gateOwned ? undefined : controllerOf(set);
  const policy = policyFor(namespace, name, policies) ?? (profile && !owner ? newPolicy(options, facts) : undefined);
  // Reuse an existing PodDisruptionBudget, because a second budget for the same pods would make every eviction fail.
  const budget = budgets.find(({ spec }) => selects(spec.selector, set.spec.template.metadata?.labels));
  const existing = schedules.find((each) => covers(each, set));
  if (existing !== undefined) refuseOtherSettings(options, existing);
  const backups =
    existing !== undefined
      ? isMarked(existing)
        ? objectsAround(set, existing, options, podSecurity)
        : [existing]
      : store === undefined
        ? []
        : backupObjects(set, freeName(name, schedules), { ...options, store }, podSecurity);
  const schedule = backups.at(-1) as BackupSchedule | undefined;
  const apart = data?.partners?.filter((each) => policy === undefined || !setsOf(policy).includes(each)) ?? [];
  const unprotected = [
    owner && !policy && gap.OwnedByOperator({ owner: `${owner.kind} ${owner.name}` }),
    profile === undefined && gap.NoProfile({}),
    ...(data?.members ?? []).map(({ name: member, silent: why }) => why && gap.MemberNotQueried({ member, why })),
    ...(data?.absent ?? []).map((member) => gap.MemberNotQueried({ member, why: 'it is not running' })),
    apart.length > 0 && gap.PartnersUncovered({ sets: apart }),
    set.spec.replicas === 1 && !data?.partners?.length && gap.SingleMember({}),
    ...scheduleGaps(schedule, profile),
  ].flatMap((each) => each || []);
  return {
    ...{ namespace, name, profile: profile?.name ?? null, loggedIn: members },
    ...{ policy: policy?.metadata.name ?? null, schedule: schedule?.metadata.name ?? null, unprotected },
    wanted: [policy ?? [], budget ?? (owner ? [] : newBudget(options, facts)), backups].flat(),
  };
}
