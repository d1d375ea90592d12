import type { DataProfile } from '../profile.ts';
import { etcd } from './etcd.ts';
import { ledgerStore } from './ledger-store.ts';
import { mariadb } from './mariadb.ts';
import { patroni } from './patroni.ts';
import { postgresql } from './postgresql.ts';
import { redis } from './redis.ts';
import { zookeeper } from './zookeeper.ts';

/** The databases we can ask; only what was tried on the real program. */
export const PROFILES: readonly DataProfile[] = [ledgerStore, postgresql, patroni, redis, etcd, zookeeper, mariadb];
