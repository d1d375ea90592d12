/** The fields of DeleteOptions that say what becomes of an object's dependents. */
export interface Propagation {
  readonly propagationPolicy?: string | undefined;
  readonly orphanDependents?: boolean | undefined;
}

export const orphans = (options: Propagation | null | undefined): boolean =>
  options?.propagationPolicy === 'Orphan' || options?.orphanDependents === true;
