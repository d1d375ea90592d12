import { type LabelMatcher, labelSelectorMatcher } from '../../schema/selectors.ts';
import type { Json } from './json.ts';

/** The matcher for a selector; null if the selector is invalid. */
export function matcherOrNull(selector: Json): LabelMatcher | null {
  try {
    return labelSelectorMatcher(selector);
  } catch {
    return null;
  }
}

/**
 * Formats a selector for the `/scale` subresource. The result is empty if the selector is absent or selects everything.
 */
export function selectorText(selector: Json): string {
  return matcherOrNull(selector)?.toString() ?? '';
}
