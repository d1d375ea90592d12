export { askFor, askMembers, commandIn, containerFor, type Door, profileFor } from './ask.ts';
export { doorOf } from './door.ts';
export type { DataOfSet, MemberFacts } from './facts.ts';
export { profilesIn, runningOf } from './in-cluster.ts';
export { neededMembers } from './may-stop.ts';
export type { DataProfile, Request } from './profile.ts';
export { PROFILES } from './profiles/index.ts';
export { memberTable } from './table.ts';
