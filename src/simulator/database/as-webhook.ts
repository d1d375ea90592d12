import type { Attributes, Judge } from '../../apiserver/admission/plugin.ts';
import { Expressions, meets } from '../../apiserver/policies/expressions.ts';
import { guardedWrite } from '../../cluster/data-guard.ts';
import { FAIL_CLOSED_ANNOTATION, withFailClosed } from '../../operations/operator/fail-closed.ts';
import { setKeysOf } from '../../operations/policy/policy-index.ts';
import { internalError } from '../../schema/status.ts';
import type { World } from '../world/world.ts';

export const WEBHOOK_UNREACHABLE = 'webhook unreachable';

const CONFIGURATION = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  metadata: { annotations: { [FAIL_CLOSED_ANNOTATION]: 'true' } },
  webhooks: [
    {
      name: 'members.perdure.dev',
      failurePolicy: 'Ignore',
      matchConditions: [{ name: 'not-by-a-node', expression: "!request.userInfo.username.startsWith('system:node:')" }],
    },
  ],
};

function failsClosed(attributes: Attributes, { history }: World): boolean {
  const sets = [...history.all('perdure.dev/datapolicies').values()].flatMap(setKeysOf);
  return withFailClosed(CONFIGURATION, sets).some(
    ({ failurePolicy, matchConditions = [] }) =>
      failurePolicy === 'Fail' && meets(matchConditions, new Expressions(attributes, attributes.kind)),
  );
}

/**
 * Makes the guard share the fate of the DataPolicy controller, as on another cluster. While the operator is down, the
 * match conditions that it would have registered decide whether a request is rejected or admitted unchecked.
 */
export const asWebhook = (judge: Judge, world: World): Judge => ({
  mutate: (attributes) => (world.policies?.runs() ? judge.mutate(attributes) : null),
  validate(attributes) {
    if (world.policies?.runs()) return judge.validate(attributes);
    const write = guardedWrite(attributes);
    if (write === null || write.kind === 'create' || !failsClosed(attributes, world)) return null;
    world.journal.add({ kind: 'data', what: WEBHOOK_UNREACHABLE, detail: attributes.name });
    return Promise.reject(internalError('failed calling webhook: the operator is down'));
  },
});
