import { commandLine } from '../../base/facts/settings.ts';
import type { Database } from '../database.ts';
import { fileKey, option } from '../patterns.ts';
import { redisCluster } from './cluster/profile.ts';
import { FAMILIES } from './images.ts';
import { redis } from './profile.ts';
import { redisSentinel } from './sentinel/profile.ts';
import { SYMPTOMS } from './service.ts';
import { TLS } from './tls.ts';

const SENTINEL = /^(redis|valkey)-(sentinel |server .*--sentinel)/;

export const REDIS: Database = {
  name: 'Redis',
  images: /^((redis|valkey)(-cluster)?|keydb|redis-stack(-server)?)$/,
  server: /^(redis|valkey|keydb)-server$/,
  hasLeader: true,
  votes: false,
  role: (container) => (SENTINEL.test(commandLine(container)) ? { votes: true, storesData: false } : {}),
  storage: {
    data: { option: option('--dir'), file: fileKey('dir') },
    fileOptions: /--(appendonly[ "']+yes|(dbfilename|appendfilename|appenddirname)[ "']+[^\s"']+)/g,
    usualPaths: [],
    oftenEphemeral: true,
  },
  families: FAMILIES,
  peerPorts: [6379],
  replicationSettings: /replica|slave|master|sentinel|cluster|\.conf/i,
  respondsDuringRecovery: true,
  symptoms: SYMPTOMS,
  profile: redis,
  variants: [redisSentinel, redisCluster],
  manager: redisSentinel,
  failover: { enabledBy: /sentinel/i },
  tls: TLS,
};
