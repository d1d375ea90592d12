/** A file in tests/databases/results. */
export interface RecordedTrial {
  readonly profile: string;
  readonly variant?: string;
  readonly folder: string;
  readonly test: string;
  readonly versions: readonly string[];
  readonly tested: readonly string[];
  readonly fingerprint: string;
}

export function fingerprintOf(folder: string): string;
export function recordedTrials(): readonly RecordedTrial[];
