/** The names of the suites whose result counts. */
export function currentSuites(): readonly string[];
