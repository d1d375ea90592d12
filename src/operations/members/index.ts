export type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
export { PROFILES } from '../databases/index.ts';
export type { DataProfile, Request } from '../databases/profile.ts';
export { profilesIn, runningOf } from './in-cluster.ts';
export { neededMembers } from './may-stop.ts';
export { commandIn, containerFor, type MemberTransport, profileFor, queryMembers, runAction } from './query.ts';
export { memberTable } from './table.ts';
export { memberTransport } from './transport.ts';
