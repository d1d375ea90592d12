import { etcd } from './etcd/profile.ts';
import { ledgerStore } from './ledger-store/profile.ts';
import { mariadb } from './mariadb/profile.ts';
import { patroni } from './patroni/profile.ts';
import { postgresql } from './postgresql/profile.ts';
import type { DataProfile } from './profile.ts';
import { redis } from './redis/profile.ts';
import { zookeeper } from './zookeeper/profile.ts';

/** The databases we can ask; only what was tried on the real program. */
export const PROFILES: readonly DataProfile[] = [ledgerStore, postgresql, patroni, redis, etcd, zookeeper, mariadb];
