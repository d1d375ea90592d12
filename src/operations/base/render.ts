/**
 * The one place where a reason becomes text. `npm run test:reasons` replaces this module with one that returns the bare code,
 * which proves that no behaviour depends on our wording.
 */
export function render<P>(_code: string, params: P, template: (params: P) => string): string {
  return template(params);
}
