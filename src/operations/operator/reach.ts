import type { KubeObject } from '../../schema/object.ts';
import { setKeysOf } from '../policy/policy-index.ts';
import { progress } from '../policy/reasons.ts';
import type { Reach } from '../policy/status.ts';
import { reviewedBy } from './fail-closed.ts';
import { scopeOf, serves, without } from './scope.ts';

/**
 * Which policies the stored webhook configurations cover. `missing` names those that do not exist, and `denied` the
 * namespaces in which the operator has no permissions.
 */
export function reachOf(
  validating: KubeObject | null,
  missing: readonly string[],
  denied: readonly string[] = [],
): Reach {
  const scope = without(scopeOf(validating), denied);
  const isReviewed = validating === null ? () => false : reviewedBy(validating);
  return (policy) => {
    const { namespace = '' } = policy.metadata;
    if (!serves(scope, namespace)) return progress.NamespaceNotServed({ namespace });
    if (missing.length > 0) return progress.WebhookMissing({ configurations: missing });
    return setKeysOf(policy).every(isReviewed) ? null : progress.WebhookPending({});
  };
}
