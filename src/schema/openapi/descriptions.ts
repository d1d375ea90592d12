/**
 * Provides the descriptions of OpenAPI definitions and their fields. The texts for built-in kinds are in
 * `src/api/descriptions`.
 */
export interface Descriptions {
  /**
   * Returns the description of a definition, or of its `field` if given. Returns undefined if there is no description.
   */
  of(definition: string, field?: string): string | undefined;
  /** A digest that changes whenever any description changes. */
  readonly digest: string;
}

export const NO_DESCRIPTIONS: Descriptions = { of: () => undefined, digest: '' };

/** Returns `{ description }` for spreading into a schema, or an empty object if there is no description. */
export function described(descriptions: Descriptions, definition: string, field?: string): { description?: string } {
  const description = descriptions.of(definition, field);
  return description === undefined ? {} : { description };
}
