import { unifiedDiff } from '../../base/unified-diff.ts';
import { internalForm } from './internal-form.ts';
import type { Json } from './json.ts';

/**
 * The diff that upstream includes in the error for a forbidden update: a unified diff of the old and new values, each
 * printed as upstream's internal Go type. `definitionName` names the core/v1 type of the values. `only` restricts the
 * diff to the fields of one embedded struct.
 */
export function difference(definitionName: string, before: Json, after: Json, only?: string): string {
  return unifiedDiff(internalForm(definitionName, before, only), internalForm(definitionName, after, only));
}
