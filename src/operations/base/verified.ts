/**
 * Whether a restore with these passed checks brought back files that were read while they could change. Such files may
 * be torn although they equal the backup and the workload starts on them, so no test can verify them.
 */
export const isOfLiveFiles = (consistency: string | undefined, passed: readonly string[]): boolean =>
  consistency === 'live' && passed.includes('files');

interface TestedStatus {
  readonly verifiedAt?: string | undefined;
  readonly verifiedBy?: readonly string[] | undefined;
  readonly consistency?: string | undefined;
}

/**
 * When a restore test verified a backup. Earlier releases also set `verifiedAt` for a live copy of files and, without
 * `verifiedBy`, when they had not checked the contents.
 */
export const verifiedAtOf = ({ verifiedAt, verifiedBy, consistency }: TestedStatus): string | undefined =>
  verifiedBy === undefined || isOfLiveFiles(consistency, verifiedBy) ? undefined : verifiedAt;
