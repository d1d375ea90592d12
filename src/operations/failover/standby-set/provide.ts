// Makes the standbys' objects match their leader, and lets the standbys in.
import { NETWORK_POLICIES, STATEFUL_SETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { revisionLabel } from '../../base/facts/pod-facts.ts';
import { deleteUnchanged } from '../../custody/effects.ts';
import { ofStandbys } from '../../custody/permits.ts';
import { nameOf } from '../../workload/objects.ts';
import { keepBytesOf } from '../database.ts';
import { passwordFor, provideLogin, verifierOn } from './login.ts';
import { namesakeIn, provide, prune } from './objects.ts';
import type { Leader } from './source.ts';
import { claimSpecFor, standbyLabels, standbySetFor } from './stateful-set.ts';
import { budgetFor, governingService, networkPoliciesFor, sourceService, sourceServiceName } from './surroundings.ts';
import { isSameClaim } from './upkeep.ts';

/** The standbys follow only a template on which the leader serves. */
function runsItsTemplate({ member: { set, pod } }: Leader): boolean {
  const isObserved = set.status.observedGeneration === set.metadata.generation;
  return isObserved && revisionLabel(pod!) === set.status.updateRevision;
}

/** The pods are isolated before they exist. */
async function provideSurroundings(context: Context, namespace: string, leader: Leader): Promise<KubeObject> {
  const { source, around, original, member } = leader;
  const put = (wanted: KubeObject, live: readonly KubeObject[]) =>
    provide(context, namespace, wanted, namesakeIn(live, wanted));
  const labels = { leader: member.pod!.metadata.labels ?? {}, standby: standbyLabels(original) };
  const policies = networkPoliciesFor(source, labels, around.networkPolicies);
  for (const policy of policies) await put(policy, around.networkPolicies);
  await prune(context, { namespace, set: source.set }, NETWORK_POLICIES, around.networkPolicies, policies);
  await put(budgetFor(source), around.budgets);
  await put(governingService(source), around.services);
  return put(sourceService(source), around.services);
}

interface Order {
  readonly replicas: number;
  /** A restore or change has the database's lock. It may stop and replace the standbys' StatefulSet itself. */
  readonly isLocked: boolean;
}

export async function provideStandbys(context: Context, leader: Leader, { replicas, isLocked }: Order): Promise<void> {
  const { member, report, driver, source, access, rule, original, standbySet: live } = leader;
  const { namespace = '' } = member.set.metadata;
  const isStopped = live === undefined || live.spec.replicas === 0;
  if (isLocked && isStopped) return;
  const service = await provideSurroundings(context, namespace, leader);
  const verifier = await provideLogin(context, driver, service, live?.status?.readyReplicas !== replicas);
  if (!access.hasAccount || verifier !== verifierOn(service) || rule !== undefined)
    await driver.admit(leader.exec, { verifier, rule, keepBytes: keepBytesOf(member) });
  if (live?.metadata.deletionTimestamp !== undefined || !runsItsTemplate(leader)) return;
  const { directory, port } = report;
  const place = { host: sourceServiceName(source.set), port, directory, password: passwordFor(verifier) };
  const wanted = standbySetFor(original, driver, { replicas, address: service.spec.clusterIP, place });
  if (live === undefined) return void (await provide(context, namespace, wanted, undefined));
  // A claim template cannot be changed. The next round creates the StatefulSet again, around its pods.
  const [present] = live.spec.volumeClaimTemplates;
  const fits = nameOf(present) === original.volume && isSameClaim(present.spec, claimSpecFor(original.claim));
  if (!isLocked && !fits)
    return deleteUnchanged(context, { ...STATEFUL_SETS, namespace }, live, ofStandbys(live), 'Orphan');
  const { volumeClaimTemplates } = live.spec;
  const spec = { ...wanted.spec, volumeClaimTemplates, replicas: isLocked ? live.spec.replicas : replicas };
  await provide(context, namespace, { ...wanted, spec }, live);
}
