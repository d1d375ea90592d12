export { isStateOf, setApart } from './apart.ts';
export type { Backup, BackupStatus } from './backup.ts';
export { firstClaims, firstMember, loader, loaderName } from './first-member.ts';
export { chainOf, isAfter, type LogPlace, type LogSpan, type Mark, nextPiece, spanUntil, startOf } from './log.ts';
export { isMissing, manifestsFor, namesNeeded, nullIfMissing } from './manifests.ts';
export { byAge, newestBefore, outdated } from './retention.ts';
