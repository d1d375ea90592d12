import { type LabelSelector, type Labels, labelSelectorMatcher } from '../../../schema/selectors.ts';

/**
 * Whether a selector matches the labels. Before v1.26 the API server accepted selectors with invalid values, and such
 * objects survive an upgrade. An invalid selector matches nothing here, as in the eviction API and the controllers.
 */
export function selects(selector: LabelSelector | null | undefined, labels: Labels | undefined): boolean {
  try {
    return labelSelectorMatcher(selector).matches(labels);
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}
