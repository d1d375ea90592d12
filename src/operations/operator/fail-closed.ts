import type { KubeObject } from '../../schema/object.ts';
import { TAINT_EVICTION } from '../policy/lost-node.ts';
import { type Webhook, webhooksOf } from './configuration.ts';

/**
 * If this annotation is `"true"` on the ValidatingWebhookConfiguration, requests about StatefulSets that have a
 * DataPolicy are rejected while the webhook is unreachable.
 */
export const FAIL_CLOSED_ANNOTATION = 'perdure.dev/fail-closed';
const GENERAL = 'members.perdure.dev';
const PROTECTED = 'protected.members.perdure.dev';
const CONDITION = 'has-a-data-policy';
/**
 * The maximum length of the list of names in a match condition. CEL limits the whole expression to 100,000 characters.
 */
const MAX_LIST_LENGTH = 90_000;

/**
 * CEL expressions for the names of the pod and StatefulSet that a request is about. Requests are matched by name
 * because an Eviction carries no labels, so an objectSelector cannot tell whether its pod has a policy.
 */
const POD_NAME = "(request.operation == 'DELETE' ? oldObject.metadata.name : request.name)";
const SET_NAME = `(request.resource.resource == 'statefulsets' ? request.name : ${POD_NAME}.substring(0, ${POD_NAME}.lastIndexOf('-')))`;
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

/**
 * Builds the CEL expression that matches the requests that must fail closed. `policies` has the `namespace/name` of
 * each StatefulSet with a DataPolicy. If there are too many to list, the expression matches their whole namespaces.
 */
function isProtected(policies: readonly string[]): string {
  const names = JSON.stringify(policies.toSorted());
  const namespaces = JSON.stringify([...new Set(policies.map((key) => key.split('/')[0]))].sort());
  const hasPolicy =
    names.length <= MAX_LIST_LENGTH
      ? `(request.namespace + '/' + ${SET_NAME}) in ${names}`
      : `request.namespace in ${namespaces}`;
  return `${hasPolicy} && !(${IS_CLEANUP}) && !(${IS_TAINT_EVICTION})`;
}

/**
 * Returns the webhooks that the configuration should have.
 *
 * With `failurePolicy: Ignore`, a request is admitted unchecked if its review goes to an operator replica on a dead
 * node. If FAIL_CLOSED_ANNOTATION is "true", the webhook is therefore split in two:
 * - A copy with `failurePolicy: Fail` gets the requests about StatefulSets that have a DataPolicy.
 * - The original gets all other requests.
 */
export function withFailClosed(configuration: KubeObject, policies: readonly string[]): readonly Webhook[] {
  const isWanted = configuration.metadata.annotations?.[FAIL_CLOSED_ANNOTATION] === 'true' && policies.length > 0;
  return webhooksOf(configuration).flatMap((webhook): readonly Webhook[] => {
    if (webhook.name === PROTECTED) return [];
    if (webhook.name !== GENERAL) return [webhook];
    const { matchConditions: all = [], ...rest } = webhook;
    const conditions = all.filter(({ name }) => name !== CONDITION);
    if (!isWanted || webhook.failurePolicy !== 'Ignore')
      return [conditions.length === 0 ? rest : { ...rest, matchConditions: conditions }];
    const only = (expression: string) => [...conditions, { name: CONDITION, expression }];
    const expression = isProtected(policies);
    return [
      { ...rest, matchConditions: only(`!(${expression})`) },
      { ...rest, name: PROTECTED, failurePolicy: 'Fail', matchConditions: only(expression) },
    ];
  });
}
