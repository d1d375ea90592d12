/** When, and on which source, a test ran. Results from before `npm run verify` have no `source`. */
export interface Run {
  readonly commit: string;
  readonly date: string;
  readonly source?: string;
}

export const ENGINE: readonly string[];
export function fingerprintOfSource(directories: readonly string[]): string;
