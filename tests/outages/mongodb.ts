import type { Database } from '../rig/database.ts';
import { retry } from '../rig/waiting.ts';
import { mongodb as subject } from '../troubles/databases/mongodb.ts';
import { down, hold, holdSockets, PEM, renew, type Server, sh, single, together, withoutFiles } from './server.ts';

const mongosh = (script: string) => `mongosh --quiet --eval '${script}'`;
const run = (db: Database, script: string) => sh(db, mongosh(script));

const START = `mkdir /data/db
mongod --dbpath /data/db --replSet rs --oplogSize 50 --maxConns 30 --tlsMode allowTLS --tlsCertificateKeyFile ${PEM} --tlsCAFile ${PEM} --setParameter transactionLifetimeLimitSeconds=900`;
const DROP_DURING_TRANSACTION = `const session = db.getMongo().startSession(); session.startTransaction();
session.getDatabase("test").c.insertOne({ private: 1 }); db.c.drop()`;

export const mongodb: Server = {
  images: subject.install,
  install: single(subject.image, 27017, START, async (db) => {
    await retry('it listens', () => sh(db, ': </dev/tcp/127.0.0.1/27017'));
    await run(db, 'rs.initiate(); while (!db.hello().isWritablePrimary) sleep(200); db.c.insertOne({})');
  }),
  load: mongosh('for (const end = Date.now() + 20000; Date.now() < end; ) db.c.findOne(db.c.insertOne({}).insertedId)'),
  provocations: {
    'idle-transaction': [
      'LockWaits',
      async (db) =>
        together(hold(db, mongosh(DROP_DURING_TRANSACTION)), () =>
          run(db, 'try { db.adminCommand({ killAllSessions: [] }) } catch {}'),
        ),
      /idle transaction/,
    ],
    'expiring-certificate': [
      'CertificateExpiring',
      (db) => renew(db, 1).then(() => run(db, 'db.rotateCertificates()')),
    ],
    'all-slots': ['ConnectionsExhausted', async (db) => holdSockets(db, 27017, 60)],
    'open-files': ['OpenFilesExhausted', (db) => withoutFiles(db, 27017)],
    down,
  },
};

/** A separate server, because the corruption can crash it. */
export const damaged: Server = {
  images: () => mongodb.images(),
  install: mongodb.install,
  provocations: {
    corruption: [
      'CorruptionLogged',
      (db) =>
        run(
          db,
          `db.broken.insertOne({}); db.adminCommand({ fsync: 1 });
          const file = db.broken.stats().wiredTiger.uri.split(":").at(-1);
          fs.writeSync(fs.openSync("/data/db/" + file + ".wt", "r+"), "damage", 4096 + 50);
          try { db.broken.validate({ full: true }) } catch {}`,
        ),
    ],
  },
};
