import type { Database } from '../rig/database.ts';
import { retry } from '../rig/waiting.ts';
import { redis as subject } from '../troubles/databases/redis.ts';
import { down, hold, holdSockets, PEM, renew, type Server, sh, single, together, withoutFiles } from './server.ts';

const cli = (db: Database, ...commands: string[]) => sh(db, 'redis-cli', commands.join('\n'));
/** Redis reloads its certificate when a TLS setting changes. */
const reload = (days: number) => (db: Database) =>
  renew(db, days).then(() => cli(db, `CONFIG SET tls-session-cache-timeout ${100 + days}`));

export const redis: Server = {
  images: subject.install,
  install: single(
    subject.image,
    6379,
    `redis-server --dir /data --maxclients 30 --tls-port 6380 --tls-cert-file ${PEM} --tls-key-file ${PEM} --tls-auth-clients no`,
    (db) => retry('it starts', () => sh(db, 'redis-cli SET key value')),
  ),
  load: 'redis-benchmark -q -c 20 -n 20000 -t set,get',
  provocations: {
    'most-slots': ['ConnectionsLow', async (db) => holdSockets(db, 6379, 27)],
    'all-slots': ['ConnectionsExhausted', async (db) => holdSockets(db, 6379, 100)],
    'endless-script': [
      'ScriptBlocksClients',
      async (db) => together(hold(db, "redis-cli EVAL 'while true do end' 0"), () => cli(db, 'SCRIPT KILL')),
    ],
    'expiring-certificate': ['CertificateExpiring', reload(1)],
    'expired-certificate': ['CertificateExpired', reload(-1)],
    'verifying-client': ['CertificateRejected', (db) => sh(db, `! redis-cli -p 6380 --tls --cacert ${PEM} PING`)],
    'killed-save': [
      'ProcessKilled',
      async (db) => {
        await cli(db, 'CONFIG SET rdb-key-save-delay 60000000', 'BGSAVE');
        await sh(db, 'kill -9 $(pgrep -P $(cat /data/pid))');
      },
      /RedisCannotPersist/,
    ],
    'open-files': ['OpenFilesExhausted', (db) => withoutFiles(db, 6379)],
    down,
  },
};
