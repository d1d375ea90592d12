import type { Target } from '../../client/client.ts';
import { DEPLOYMENTS, NAMESPACES, POD_DISRUPTION_BUDGETS } from '../../client/resources.ts';
import { targetOf } from '../../client/target-of.ts';
import type { KubeObject } from '../../schema/object.ts';
import { checkReplicas } from '../backup/source.ts';
import { BACKUP_SCHEDULES, type BackupSchedule } from '../base/backup-schedule.ts';
import { type Context, OperationError } from '../base/context.ts';
import { DATA_POLICIES } from '../base/data-policy.ts';
import type { StatefulSet } from '../base/observed.ts';
import { isMissing, nullIfMissing, unlessForbidden } from '../base/reads.ts';
import { STANDBYS } from '../base/standby.ts';
import { World } from '../base/world.ts';
import { NO_SHELL } from '../databases/shell/script.ts';
import { querySet } from '../members/query-set.ts';
import { allWithProfile } from '../members/recognize.ts';
import { inspect } from '../why/index.ts';
import { queryWorkload } from '../workload/advice.ts';
import { workloadOf } from '../workload/database.ts';
import { claimIn } from '../workload/pods/claims.ts';
import { checkMayLend, lacksShell } from './backup-method.ts';
import { identify, type Query } from './identify.ts';
import { accountSecretsOf } from './job-needs.ts';
import type { ProtectOptions } from './options.ts';
import type { ProtectFacts } from './plan.ts';

const OWN_KINDS = { DataPolicy: DATA_POLICIES, BackupSchedule: BACKUP_SCHEDULES, Standby: STANDBYS };

export const targetFor = (object: KubeObject): Target =>
  targetOf(object) ?? {
    ...OWN_KINDS[object.kind as keyof typeof OWN_KINDS],
    namespace: object.metadata.namespace ?? '',
  };

interface Found {
  readonly set: StatefulSet;
  readonly world?: World;
  readonly query: Query;
}

async function findSet(context: Context, { namespace, name }: ProtectOptions): Promise<Found | undefined> {
  const subject = { kind: 'StatefulSet', namespace, name } as const;
  const observed = await inspect(context.client, subject, context.clock);
  const set = observed.statefulSets.find(({ metadata }) => metadata.name === name && metadata.namespace === namespace);
  if (set === undefined) return undefined;
  const query: Query = (given, profile, secret) => {
    const statefulSets =
      given === set ? observed.statefulSets : allWithProfile(observed.statefulSets, set, profile.name);
    return querySet(subject, { ...observed, statefulSets }, context, secret);
  };
  return { set, world: new World(observed, context.clock.now()), query };
}

async function findDeployment(context: Context, { namespace, name }: ProtectOptions): Promise<Found | undefined> {
  const { client } = context;
  const set = (await client.get({ ...DEPLOYMENTS, namespace }, name).catch(nullIfMissing)) as StatefulSet | null;
  if (set === null) return undefined;
  checkReplicas(set);
  return { set, query: (given, profile) => queryWorkload(context, given, profile) };
}

/** Null if the user may not read it. */
export const readNamespace = ({ client }: Context, name: string): Promise<KubeObject | null> =>
  client.get<KubeObject>(NAMESPACES, name).catch(unlessForbidden);

export async function readFacts(context: Context, options: ProtectOptions): Promise<ProtectFacts> {
  const { client } = context;
  const { namespace, name, kind = 'StatefulSet' } = options;
  const found = await (kind === 'Deployment' ? findDeployment : findSet)(context, options);
  if (found === undefined) throw new OperationError(`${kind} ${name} not found in namespace ${namespace}`);
  const { set, world } = found;
  const list = async <T extends KubeObject>(
    target: Target,
    apiVersion: string,
    kind: string,
  ): Promise<readonly T[]> => {
    const { items } = await client.list<T>({ ...target, namespace }).catch((error: unknown) => {
      if (!isMissing(error)) throw error;
      throw new OperationError(`the cluster does not have the ${kind} CRD. Run "perdure operator install" first`);
    });
    return items.map((item) => ({ ...item, apiVersion, kind }));
  };
  const [policies, schedules, budgets, home, { profile }] = await Promise.all([
    list(DATA_POLICIES, 'perdure.dev/v1alpha1', 'DataPolicy'),
    list<BackupSchedule>(BACKUP_SCHEDULES, 'perdure.dev/v1alpha1', 'BackupSchedule'),
    list(POD_DISRUPTION_BUDGETS, 'policy/v1', 'PodDisruptionBudget'),
    readNamespace(context, namespace),
    workloadOf(context, set),
  ]);
  const identity = await identify(context, options, { set, profile, schedules }, found.query);
  const names = (set.spec.template.spec.volumes ?? []).flatMap((each) => each.persistentVolumeClaim?.claimName ?? []);
  const claims = await Promise.all(names.map((each) => claimIn(context, namespace, each).catch(unlessForbidden)));
  const labels = Object.entries(home?.metadata.labels ?? {});
  const podSecurity = Object.fromEntries(labels.filter(([key]) => key.startsWith('pod-security.kubernetes.io/')));
  const awaitsShell = !context.lendsShell && identity.data?.members.some(({ silent = '' }) => NO_SHELL.test(silent));
  if (awaitsShell) checkMayLend(set);
  return {
    ...identity,
    ...(awaitsShell && { awaitsShell, data: undefined }),
    lacksShell: awaitsShell || (await lacksShell(context, identity)),
    world,
    policies,
    budgets,
    schedules,
    podSecurity,
    accountSecrets: await accountSecretsOf(context, set),
    namedClaims: claims.flatMap((each) => each ?? []),
  };
}

export const readExisting = ({ client }: Context, object: KubeObject): Promise<KubeObject | null> =>
  client.get<KubeObject>(targetFor(object), object.metadata.name ?? '').catch(nullIfMissing);
