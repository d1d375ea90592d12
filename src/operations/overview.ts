// `perdure why -A`: examines each database as `explain` does, and gives it one row.
import { compareText } from '../base/json.ts';
import { rfc3339 } from '../base/time.ts';
import type { KubeObject, ResourceId } from '../schema/object.ts';
import { isStatus } from '../schema/status.ts';
import { BACKUPS, schedulesOf } from './base/backup-schedule.ts';
import { type Context, contextOf, type OperationContext } from './base/context.ts';
import { policyFor, policySpec } from './base/data-policy.ts';
import { policyOf } from './base/facts/policy.ts';
import { failoverCondition } from './base/failover.ts';
import type { Chain, Finding, State } from './base/finding.ts';
import type { Observed, StatefulSet } from './base/observed.ts';
import { standbyOf } from './base/standby-set.ts';
import { type Subject, subjectOf } from './base/subject.ts';
import { World } from './base/world.ts';
import { observeSets, withLiveFacts } from './check/check.ts';
import { explainWithChecks } from './check/findings.ts';
import { restartOf } from './databases/day-two.ts';
import { type SetRecords, summaryOf } from './monitor/backup-records.ts';
import { RESTORES, setsOfRecord } from './monitor/lists.ts';
import { missingSets } from './why/causes/unfinished-operation.ts';
import { profileIn, recognitionFor } from './why/coverage.ts';
import { hasServedClient } from './why/headline.ts';
import { withTriage } from './why/triage/gather.ts';

const AT_ONCE = 4;
/** Worst first. */
const HEALTHS = ['blocked', 'waiting', 'warned', 'unconfirmed', 'fine'] as const;

export interface DatabaseRow {
  readonly namespace: string;
  readonly name: string;
  /** Null if no profile matches the StatefulSet, or it is missing. */
  readonly profile: string | null;
  /** The `state` of `explain`. It is `unconfirmed` instead of `fine` unless a client's login has succeeded. */
  readonly health: State | 'unconfirmed';
  /** The root cause of its worst trouble. */
  readonly cause?: string;
  /** Whether Perdure can fail it over. Null for a database for which Perdure has no failover. */
  readonly failover: 'yes' | 'no' | 'off' | 'unknown' | null;
  /** Null if the records of its backups cannot be read. */
  readonly backups: {
    /** When a restore test last verified a backup. */
    readonly verifiedAt: string | null;
    readonly lastTestFailed: boolean;
    /** The backups and the shipped log have all writes until this time. */
    readonly holdsUntil: string | null;
  } | null;
}

export interface Overview {
  /** Worst first. */
  readonly databases: readonly DatabaseRow[];
  /** The StatefulSets that run no known database, and have neither a DataPolicy nor a BackupSchedule. */
  readonly others: readonly Subject[];
  /** What could not be read, and why. */
  readonly unseen: readonly string[];
}

type Records = Pick<SetRecords, 'backups' | 'restores'>;

/** Undefined if they may not be listed. A cluster without the CRDs has none. */
async function readRecords({ client }: Context): Promise<Records | undefined> {
  const list = (resource: ResourceId): Promise<readonly KubeObject[] | undefined> =>
    client.list<KubeObject>(resource).then(
      ({ items }) => items,
      (error: unknown) => {
        if (isStatus(error, 'NotFound')) return [];
        return isStatus(error, 'Forbidden') ? undefined : Promise.reject(error);
      },
    );
  const [backups, restores] = await Promise.all([list(BACKUPS), list(RESTORES)]);
  return backups && restores && { backups, restores };
}

function backupsOf(set: StatefulSet, observed: Observed, records: Records): DatabaseRow['backups'] {
  const { namespace, name = '' } = set.metadata;
  const isOwn = (record: KubeObject): boolean =>
    record.metadata.namespace === namespace && setsOfRecord(record).includes(name);
  const { verifiedMs, holdsUntilMs, lastTestFailed } = summaryOf(set, {
    backups: records.backups.filter(isOwn),
    restores: records.restores.filter(isOwn),
    schedules: schedulesOf(set, observed),
  });
  const timeOf = (ms: number | undefined): string | null => (ms === undefined ? null : rfc3339(ms));
  return { verifiedAt: timeOf(verifiedMs), lastTestFailed, holdsUntil: timeOf(holdsUntilMs) };
}

/** The read replicas of a chart have their own StatefulSet, and share their leader's DataPolicy. */
function failoverOf({ subject, data }: Chain, profile: string | undefined, world: World): DatabaseRow['failover'] {
  if (restartOf(profile).standbys === undefined) return null;
  const { policies } = world.observed;
  if (policies === undefined) return 'unknown';
  const policy = [subject.name, ...(data?.partners ?? [])]
    .map((name) => policyFor(subject.namespace, name, policies))
    .find((each) => policySpec(each).failsOver);
  if (policy === undefined) return 'off';
  const { status } = failoverCondition(policy.status ?? {}, world.now) ?? {};
  return status === 'True' ? 'yes' : status === 'False' ? 'no' : 'unknown';
}

/** Errors that are quoted from a log make sense only beside the trouble that they may explain. */
function causeOf(finding: Finding): string {
  const [deeper] = finding.because;
  return deeper === undefined || deeper.cause === 'errors-logged' ? finding.says : causeOf(deeper);
}

async function rowOf(
  set: StatefulSet,
  listed: World,
  records: Records | undefined,
  context: Context,
): Promise<DatabaseRow | undefined> {
  const observed = await withTriage(await withLiveFacts([set], listed, context), [set], context);
  const world = new World(observed, context.clock.now());
  const profile = profileIn(set, world)?.name ?? recognitionFor(set, world)?.profile;
  const isProtected = policyOf(set, world) !== undefined || schedulesOf(set, observed).length > 0;
  if (profile === undefined && !isProtected) return undefined;
  const chain = explainWithChecks(subjectOf('StatefulSet', set), observed, world.now);
  const { subject, state, findings } = chain;
  return {
    namespace: subject.namespace,
    name: subject.name,
    profile: profile ?? null,
    health: state === 'fine' && !hasServedClient(world) ? 'unconfirmed' : state,
    ...(state !== 'fine' && { cause: causeOf(findings[0]!) }),
    failover: failoverOf(chain, profile, world),
    backups: records === undefined ? null : backupsOf(set, observed, records),
  };
}

const rowOfMissing = ({ subject: { namespace, name }, says }: Finding): DatabaseRow => ({
  namespace,
  name,
  profile: null,
  health: 'blocked',
  cause: says,
  failover: null,
  backups: null,
});

const isUntested = ({ backups }: DatabaseRow): boolean => !backups?.verifiedAt || backups.lastTestFailed;

const worstFirst = (a: DatabaseRow, b: DatabaseRow): number =>
  HEALTHS.indexOf(a.health) - HEALTHS.indexOf(b.health) ||
  Number(isUntested(b)) - Number(isUntested(a)) ||
  compareText(a.namespace, b.namespace) ||
  compareText(a.name, b.name);

/**
 * Lists every database in the cluster with its health, its failover and its backups. Only reads, and logs in as a
 * client would.
 * @example const { databases } = await explainAll({ client });
 * @throws OperationError
 */
export async function explainAll(given: OperationContext): Promise<Overview> {
  const context = contextOf(given);
  const [observed, records] = await Promise.all([observeSets(context, undefined), readRecords(context)]);
  const networkPolicies = (observed.beside ?? []).filter(({ kind }) => kind === 'NetworkPolicy');
  const listed = new World({ ...observed, networkPolicies } as Observed, context.clock.now());
  const pending = observed.statefulSets.filter((set) => standbyOf(set) === undefined).values();
  const databases = missingSets(listed).map(rowOfMissing);
  const others: Subject[] = [];
  const work = async (): Promise<void> => {
    for (const set of pending) {
      const row = await rowOf(set, listed, records, context);
      if (row === undefined) others.push(subjectOf('StatefulSet', set));
      else databases.push(row);
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  const unseen = { ...observed.unseen, ...(records === undefined && { 'backup records': 'forbidden' }) };
  return {
    databases: databases.sort(worstFirst),
    others: others.sort((a, b) => compareText(a.namespace, b.namespace) || compareText(a.name, b.name)),
    unseen: Object.entries(unseen).map(([list, why]) => `${list}: ${why}`),
  };
}
