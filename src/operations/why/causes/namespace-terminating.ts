import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { objectsIn } from '../../base/facts/workloads.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { ageText, detail } from '../../base/text.ts';

const MAX_EXPLAINED = 5;
/**
 * A namespace that has been terminating for this long counts as stuck. The namespace controller needs a few passes even
 * for an empty namespace.
 */
const STUCK_AFTER_MS = 60_000;

/** The namespace was deleted and still has content. */
export const namespaceTerminating = cause({
  id: 'namespace-terminating',
  kind: 'Namespace',
  applies(namespace, world) {
    const { name = '', deletionTimestamp } = namespace.metadata;
    if (deletionTimestamp === undefined) return null;
    const remaining = objectsIn(name, world).filter(
      (subject) => world.find(subject)?.metadata.deletionTimestamp !== undefined,
    );
    const conditions = (namespace.status?.conditions ?? []).filter(({ status }) => status === 'True');
    const ageMs = world.since(deletionTimestamp);
    const discoveryFailed = conditions.some(({ type }) => type === 'NamespaceDeletionDiscoveryFailure');
    const listAll = `${kubectl(name, 'get')} "$(kubectl api-resources --verbs=list --namespaced -o name | paste -sd, -)" --ignore-not-found`;
    return {
      severity: remaining.length > 0 ? 'follows' : ageMs < STUCK_AFTER_MS ? 'waits' : 'blocks',
      says: reason(
        'NamespaceTerminating',
        { ageMs, messages: conditions.map(({ message = '' }) => world.quoteInline(message)) },
        (p) => `the namespace has been Terminating for ${ageText(p.ageMs)}${detail(p.messages.join('; '))}`,
      ),
      rule: {
        text: 'A namespace is removed after every object in it. An object with a finalizer, or an unavailable aggregated API, keeps it in Terminating.',
        source: 'Namespace status.conditions',
      },
      ways: [
        ...(discoveryFailed
          ? [fix('find the unavailable APIService, then repair or delete it', kubectl(undefined, 'get', 'apiservices'))]
          : []),
        ...(remaining.length === 0 ? [fix('list everything that is left', listAll)] : []),
      ],
      next: remaining.slice(0, MAX_EXPLAINED),
    };
  },
});
