import { type LabelSelector, type Labels, labelSelectorMatcher } from '../../../schema/selectors.ts';

/** A check compares every selector of a namespace with every workload, so each is validated only once. */
const matchers = new WeakMap<LabelSelector, ReturnType<typeof labelSelectorMatcher>>();

function matcherOf(selector: LabelSelector | null | undefined) {
  if (selector == null) return labelSelectorMatcher(selector);
  if (!matchers.has(selector)) matchers.set(selector, labelSelectorMatcher(selector));
  return matchers.get(selector)!;
}

/**
 * Whether a selector matches the labels. Before v1.26 the API server accepted selectors with invalid values, and such
 * objects survive an upgrade. An invalid selector matches nothing here, as in the eviction API and the controllers.
 */
export function selects(selector: LabelSelector | null | undefined, labels: Labels | undefined): boolean {
  try {
    return matcherOf(selector).matches(labels);
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}
