import { parseTime } from '../../../base/time.ts';
import type { Client } from '../../../client/client.ts';
import { whyNotReady } from '../../../client/manifests/readiness.ts';
import { DEPLOYMENTS, LEASES, NAMESPACES, PODS } from '../../../client/resources.ts';
import { targetOf } from '../../../client/target-of.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, contextOf, failedTo, type OperationContext, unlessCancelled } from '../../base/context.ts';
import { OPERATOR_LEASE, OPERATOR_PODS, sharedNodeOf, TAKEOVER_MS } from '../../base/facts/operator.ts';
import { isReady, isTerminating } from '../../base/facts/pod-facts.ts';
import type { Condition, Pod } from '../../base/observed.ts';
import { nullIfMissing, unlessForbidden } from '../../base/reads.ts';
import { type Reason, reasons } from '../../base/reason.ts';
import { detail, listed, shortened } from '../../base/text.ts';
import { CRDS } from '../../crds/index.ts';
import { MUTATING, VALIDATING, WEBHOOK, webhooksOf } from '../configuration.ts';
import { probeWebhook, type WebhookState } from '../probe.ts';
import { type Scope, scopeOf, serves } from '../scope.ts';
import { type ServedScope, servedScope } from './access.ts';
import { missingPermissions } from './coverage.ts';
import { type ImageSource, type Installation, readInstallation } from './installation.ts';

export interface OperatorStatus extends ServedScope {
  /**
   * True only if every replica is up to date and Ready, one of them leads, the operator has its permissions, and the
   * webhook answered a probe.
   */
  readonly ready: boolean;
  readonly installedBy: Installation['by'];
  readonly namespace?: string | undefined;
  /** `version` and `source` are known only if `perdure operator install` installed the operator. */
  readonly version?: string;
  readonly source?: ImageSource;
  readonly image?: string | undefined;
  readonly replicas?: { readonly ready: number; readonly wanted: number };
  /** The pod that holds the Lease. */
  readonly leader?: string | undefined;
  readonly webhook?: WebhookState['state'];
  /** Why the operator is not ready, the most basic cause first. */
  readonly problems: readonly Reason[];
  /** Risks that do not affect `ready`. */
  readonly warnings?: readonly Reason[];
}

const problem = reasons({
  OperatorNotInstalled: (_: Record<string, never>) => 'the operator is not installed',
  OperatorObjectMissing: (p: { object: string }) => `${p.object} is missing`,
  OperatorPodStuck: (p: { pod: string; why: string }) => `pod ${p.pod}: ${p.why}`,
  OperatorRollingOut: (p: { state: string }) => `Deployment ${WEBHOOK}: ${p.state}`,
  OperatorHasNoLeader: (_: Record<string, never>) => 'no Ready replica holds the Lease',
  OperatorLacksPermission: (p: { denied: readonly string[] }) => `it may not ${listed(p.denied)}`,
  OperatorPermissionsUnknown: (_: Record<string, never>) =>
    'its permissions are unknown, because you may not list RoleBindings or create SubjectAccessReviews',
  OperatorReplicasShareNode: (p: { node: string }) =>
    `all Ready replicas run on node ${p.node}, and would fail together. If another node has room, delete one of the pods`,
  WebhookUnregistered: (_: Record<string, never>) => "the mutating webhook lacks the operator's CA",
  WebhookSilent: (p: { why: string }) => `the webhook does not answer: ${p.why}`,
  WebhookUnknown: (p: { why: string }) => `the webhook could not be probed: ${p.why}`,
});

export async function operatorPods(client: Client, namespace: string): Promise<readonly Pod[]> {
  return (await client.list({ ...PODS, namespace }, OPERATOR_PODS)).items as unknown as readonly Pod[];
}

async function stuckPod({ client }: Context, pod: Pod): Promise<readonly Reason[]> {
  const { namespace = '', name = '' } = pod.metadata;
  const [container] = pod.status.containerStatuses ?? [];
  const unscheduled = pod.status.conditions?.find(({ type, status }) => type === 'PodScheduled' && status === 'False');
  const { reason, message } = unscheduled ?? container?.state?.waiting ?? {};
  if (container === undefined || container.lastState?.terminated === undefined)
    return message === undefined ? [] : [problem.OperatorPodStuck({ pod: name, why: `${reason}: ${message}` })];
  const request = { namespace, pod: name, container: container.name, tailLines: 3, previous: true };
  const log = await client.logs?.(request).catch(() => undefined);
  return [problem.OperatorPodStuck({ pod: name, why: `it exited${detail(log && shortened(log.trim(), 400))}` })];
}

function leaderAmong(pods: readonly Pod[], lease: KubeObject | null, now: number): string | undefined {
  const { holderIdentity = '', renewTime, leaseDurationSeconds = 0 } = lease?.spec ?? {};
  if (!(now - parseTime(renewTime) < leaseDurationSeconds * 1000 + TAKEOVER_MS)) return undefined;
  return pods.map(({ metadata }) => metadata.name).find((name) => holderIdentity.startsWith(`${name}_`));
}

function rolloutProblems(deployment: KubeObject | null): readonly Reason[] {
  if (deployment === null) return [problem.OperatorObjectMissing({ object: `Deployment ${WEBHOOK}` })];
  const lack = whyNotReady(deployment);
  const rejected = deployment.status?.conditions?.find(({ type }: Condition) => type === 'ReplicaFailure');
  return lack === null ? [] : [problem.OperatorRollingOut({ state: rejected?.message ?? lack.text })];
}

function placementWarnings(pods: readonly Pod[]): readonly Reason[] {
  const node = sharedNodeOf(pods);
  return node === undefined ? [] : [problem.OperatorReplicasShareNode({ node })];
}

/** A namespace whose requests reach the webhook. */
async function namespaceToProbe(client: Client, scope: Scope, home: string): Promise<string> {
  const isServed = (name: string): boolean => serves(scope, name);
  const known = (scope.namespaces ?? [home, 'default']).find(isServed);
  if (known !== undefined) return known;
  const all = await client.list<KubeObject>(NAMESPACES).catch(unlessForbidden);
  return all?.items.map(({ metadata }) => metadata.name ?? '').find(isServed) ?? home;
}

export async function statusOf(context: Context, installation: Installation): Promise<OperatorStatus> {
  const { client, clock } = context;
  const installedBy = installation.by;
  if (!('namespace' in installation))
    return installedBy === 'built-in'
      ? { ready: true, installedBy, problems: [] }
      : { ready: false, installedBy, problems: [problem.OperatorNotInstalled({})] };
  const { namespace = 'perdure' } = installation;
  const read = (target: Parameters<Client['get']>[0], name = WEBHOOK): Promise<KubeObject | null> =>
    client.get<KubeObject>(target, name).catch(nullIfMissing);
  const [all, deployment, lease, validating, mutating, ...crds] = await Promise.all([
    operatorPods(client, namespace),
    ...([read({ ...DEPLOYMENTS, namespace }), read({ ...LEASES, namespace }, OPERATOR_LEASE)] as const),
    ...([read(VALIDATING), read(MUTATING)] as const),
    ...CRDS.map((crd) => read(targetOf(crd)!, crd.metadata.name)),
  ]);
  const pods = all.filter((pod) => !isTerminating(pod));
  const leader = leaderAmong(pods.filter(isReady), lease, clock.now());
  const selected = scopeOf(validating);
  const scope = await servedScope(client, namespace, selected).catch(unlessForbidden);
  const webhook = await probeWebhook(client, await namespaceToProbe(client, selected, namespace));
  const denied = scope && (await missingPermissions(client, namespace, scope.namespaces).catch(unlessForbidden));
  const missing = [
    ...CRDS.filter((_, index) => crds[index] === null).map(({ metadata }) => `CRD ${metadata.name}`),
    ...(validating === null ? [`ValidatingWebhookConfiguration ${WEBHOOK}`] : []),
    ...(mutating === null ? [`MutatingWebhookConfiguration ${WEBHOOK}`] : []),
  ];
  const isTrusted = webhooksOf(mutating ?? undefined).every(({ clientConfig }) => clientConfig.caBundle);
  const problems = [
    ...missing.map((object) => problem.OperatorObjectMissing({ object })),
    ...(await Promise.all(pods.filter((pod) => !isReady(pod)).map((pod) => stuckPod(context, pod)))).flat(),
    ...rolloutProblems(deployment),
    ...(leader === undefined ? [problem.OperatorHasNoLeader({})] : []),
    ...(denied?.length ? [problem.OperatorLacksPermission({ denied })] : []),
    ...(denied === null ? [problem.OperatorPermissionsUnknown({})] : []),
    ...(isTrusted ? [] : [problem.WebhookUnregistered({})]),
    ...(webhook.state === 'silent' ? [problem.WebhookSilent({ why: webhook.why })] : []),
    ...(webhook.state === 'unknown' ? [problem.WebhookUnknown({ why: webhook.why })] : []),
  ];
  return {
    ...{ ready: problems.length === 0, installedBy, namespace },
    ...(installation.by === 'perdure' && { version: installation.version, source: installation.source }),
    image: deployment?.spec.template.spec.containers[0].image,
    replicas: { ready: pods.filter(isReady).length, wanted: deployment?.spec.replicas ?? 0 },
    leader,
    ...(scope ?? selected),
    webhook: webhook.state,
    problems,
    warnings: placementWarnings(pods),
  };
}

/**
 * Whether the operator works, however it was installed. It changes nothing.
 * @throws OperationError if the cluster cannot be read
 */
export function operatorStatus(given: OperationContext): Promise<OperatorStatus> {
  const context = contextOf(given);
  const status = readInstallation(context.client).then((installation) => statusOf(context, installation));
  return unlessCancelled(context.signal, status).catch(failedTo(context, "cannot read the operator's status"));
}
