import type { KubeObject } from '../../schema/object.ts';
import { DATABASES } from '../databases/index.ts';
import { TAINT_EVICTION } from '../policy/lost-node.ts';
import { type Webhook, webhooksOf } from './configuration.ts';
import { IS_PROBE } from './probe.ts';

/**
 * If this annotation is `"true"` on the ValidatingWebhookConfiguration, requests about StatefulSets that have a
 * DataPolicy are rejected while the webhook is unreachable.
 */
export const FAIL_CLOSED_ANNOTATION = 'perdure.dev/fail-closed';
const GENERAL = 'members.perdure.dev';
const PROTECTED = 'protected.members.perdure.dev';
export const WORKLOADS_WEBHOOK = 'workloads.perdure.dev';
const PROTECTED_WORKLOADS = 'protected.workloads.perdure.dev';
const CONDITION = 'has-a-data-policy';
/**
 * The maximum length of the list of names in a match condition. CEL limits the whole expression to 100,000 characters.
 */
const MAX_LIST_LENGTH = 90_000;

/**
 * CEL expressions for the names of the pod and StatefulSet that a request is about. Requests are matched by name
 * because an Eviction carries no labels, so an objectSelector cannot tell whether its pod has a policy.
 */
const OBJECT_NAME = "(request.operation == 'DELETE' ? oldObject.metadata.name : request.name)";
const SET_NAME = `(request.resource.resource == 'statefulsets' ? ${OBJECT_NAME} : ${OBJECT_NAME}.substring(0, ${OBJECT_NAME}.lastIndexOf('-')))`;
/**
 * Matches cleanup requests, which must succeed even while the operator is down. These requests delete pods that have
 * terminated, or whose node, namespace or owner is gone.
 */
const IS_CLEANUP = `request.userInfo.username in ${JSON.stringify(
  ['namespace-controller', 'generic-garbage-collector', 'pod-garbage-collector'].map(
    (name) => `system:serviceaccount:kube-system:${name}`,
  ),
)} || (request.operation == 'DELETE' && has(oldObject.status.phase) && oldObject.status.phase in ['Failed', 'Succeeded'])`;
/** The taint eviction controller's username, with and without `--use-service-account-credentials`. */
const TAINT_EVICTORS = ['system:serviceaccount:kube-system:node-controller', 'system:kube-controller-manager'];
/** Matches deletions because of a NoExecute taint, as on a lost node. Kubernetes does not retry them. */
const IS_TAINT_EVICTION = `request.operation == 'DELETE' && request.userInfo.username in ${JSON.stringify(TAINT_EVICTORS)} && has(oldObject.status.conditions) && oldObject.status.conditions.exists(c, c.status == 'True' && has(c.reason) && c.reason == '${TAINT_EVICTION}')`;

const IS_EXEMPT = `(${IS_CLEANUP}) || (${IS_TAINT_EVICTION})`;
/** Finds the list that `hasPolicy` wrote. In earlier releases the condition began with `!`, and let no request bypass the operator. */
const LISTED = /^\(.*? in (\[.*?\])/;

const namespaceOf = (key: string): string => key.split('/')[0] ?? '';

const inNamespacesOf = (sets: readonly string[]): string =>
  `request.namespace in ${JSON.stringify([...new Set(sets.map(namespaceOf))].sort())}`;

/**
 * Builds the CEL expression that matches requests about these StatefulSets, given as `namespace/name`. If there are too
 * many to list, the expression matches their whole namespaces.
 */
function hasPolicy(sets: readonly string[]): string {
  const names = JSON.stringify(sets.toSorted());
  return names.length <= MAX_LIST_LENGTH ? `(request.namespace + '/' + ${SET_NAME}) in ${names}` : inNamespacesOf(sets);
}

/** Matches a workload that has the image of a known database. */
const HAS_DATABASE_IMAGE = `object.spec.template.spec.containers.exists(c, has(c.image) && c.image.matches(${JSON.stringify(
  `(^|/)(${DATABASES.map(({ images }) => images.source.replace(/[$^]/g, '')).join('|')})([:@]|$)`,
)}))`;

/** Limits the review of new workloads to the namespaces of `sets`. Only databases may have to wait for an operator. */
function forWorkloads(webhook: Webhook, sets: readonly string[], failsClosed: boolean): readonly Webhook[] {
  const conditions = (webhook.matchConditions ?? []).filter(({ name }) => name !== CONDITION);
  const only = (...parts: readonly string[]) => [
    ...conditions,
    { name: CONDITION, expression: [inNamespacesOf(sets), ...parts].join(' && ') },
  ];
  if (!failsClosed) return [{ ...webhook, matchConditions: only() }];
  return [
    { ...webhook, matchConditions: only(`!${HAS_DATABASE_IMAGE}`) },
    { ...webhook, name: PROTECTED_WORKLOADS, failurePolicy: 'Fail', matchConditions: only(HAS_DATABASE_IMAGE) },
  ];
}

/**
 * Returns the webhooks that the configuration should have. With `failurePolicy: Ignore`, they get only the probe and
 * requests about `sets`, the StatefulSets that have a DataPolicy, so no other workload waits for the operator.
 *
 * Such a request is admitted unchecked if its review goes to an operator replica on a dead node. If
 * FAIL_CLOSED_ANNOTATION is "true", the webhook is therefore split in two:
 * - The original keeps the probe, and the requests that must succeed without an operator.
 * - A copy with `failurePolicy: Fail` gets the rest.
 */
export function withFailClosed(configuration: KubeObject, sets: readonly string[]): readonly Webhook[] {
  const isWanted = configuration.metadata.annotations?.[FAIL_CLOSED_ANNOTATION] === 'true' && sets.length > 0;
  return webhooksOf(configuration).flatMap((webhook): readonly Webhook[] => {
    if ([PROTECTED, PROTECTED_WORKLOADS].includes(webhook.name)) return [];
    if (webhook.name === WORKLOADS_WEBHOOK) return forWorkloads(webhook, sets, isWanted);
    if (webhook.name !== GENERAL) return [webhook];
    const { matchConditions: all = [], ...rest } = webhook;
    const conditions = all.filter(({ name }) => name !== CONDITION);
    if (webhook.failurePolicy !== 'Ignore')
      return [conditions.length === 0 ? rest : { ...rest, matchConditions: conditions }];
    const only = (expression: string) => [...conditions, { name: CONDITION, expression }];
    const isListed = hasPolicy(sets);
    if (!isWanted) return [{ ...rest, matchConditions: only(`(${isListed}) || (${IS_PROBE})`) }];
    return [
      { ...rest, matchConditions: only(`(${isListed} && (${IS_EXEMPT})) || (${IS_PROBE})`) },
      { ...rest, name: PROTECTED, failurePolicy: 'Fail', matchConditions: only(`${isListed} && !(${IS_EXEMPT})`) },
    ];
  });
}

/** Returns a test of whether a stored configuration sends the requests about a StatefulSet to the operator. */
export function reviewedBy(configuration: KubeObject): (set: string) => boolean {
  const general = webhooksOf(configuration).find(({ name }) => name === GENERAL);
  const list = LISTED.exec(general?.matchConditions?.find(({ name }) => name === CONDITION)?.expression ?? '')?.[1];
  if (list === undefined) return () => true;
  const listed = new Set<string>(JSON.parse(list));
  return (set) => listed.has(set) || listed.has(namespaceOf(set));
}
