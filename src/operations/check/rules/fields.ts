import { structNames, structOf } from '../../../schema/structure.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { check } from '../rule.ts';

/** Normalizes a field name by ignoring case and a plural ending, which are the usual ways to misspell a field. */
const stem = (name: string): string => name.toLowerCase().replace(/s$/, '');

/**
 * Whether an unknown field looks like a mistake. It does if any core, apps or meta type has a field with a similar
 * name. Otherwise the field may come from a newer version of Kubernetes.
 */
function isMisplacedOrMisspelled(path: string): boolean {
  const name = stem(path.slice(path.lastIndexOf('.') + 1));
  return structNames()
    .filter((struct) => /\.(core|apps|meta)\.v1\./.test(struct))
    .some((struct) => structOf(struct).fields.some((field) => stem(field.name) === name));
}

export const unknownField = check({
  id: 'unknown-field',
  severity: 'warning',
  summary: 'The StatefulSet has a misspelled, misplaced or unknown field',
  rule: {
    text: 'kubectl apply rejects an object with unknown fields. With other clients, the API server drops them, so they have no effect.',
    source: 'kubernetes.io/docs/reference/using-api/api-concepts, field validation',
  },
  find({ set, world }) {
    const fields = world.observed.unknownFields?.[set.metadata.uid ?? ''] ?? [];
    if (fields.length === 0) return null;
    const mistakes = fields.filter(isMisplacedOrMisspelled);
    if (mistakes.length > 0)
      return {
        says: reason(
          'FieldMisplaced',
          { fields: mistakes },
          (p) => `the API has no field ${listed(p.fields)}; check the spelling and indentation`,
        ),
      };
    return {
      severity: 'risk',
      says: reason(
        'FieldUnknown',
        { fields },
        (p) =>
          `Perdure does not know the field ${listed(p.fields)}; it is misspelled, or needs a newer version of Kubernetes`,
      ),
    };
  },
});
