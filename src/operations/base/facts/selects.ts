import { type LabelSelector, type Labels, labelSelectorMatcher } from '../../../schema/selectors.ts';

/**
 * Whether a selector matches the labels. Before v1.26 the API server stored selectors with invalid values, and it still
 * keeps them. Eviction and the controllers take such a selector to match nothing.
 */
export function selects(selector: LabelSelector | null | undefined, labels: Labels | undefined): boolean {
  try {
    return labelSelectorMatcher(selector).matches(labels);
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}
