import { evaluate, mongoImage } from '../rig/databases/mongodb.ts';
import { describePitr } from '../rig/trials/pitr-trial.ts';
import { eventually } from '../rig/waiting.ts';

const VERSION = '6.0.16';
const PAIR = `const session = db.getMongo().startSession();
  function pair(name, n) {
    session.startTransaction();
    for (const _id of [n, -n]) session.getDatabase('shop').getCollection(name).insertOne({ _id });
    session.commitTransaction();
  }`;

describePitr({
  profile: 'mongodb',
  folder: 'mongodb/backup',
  version: VERSION,
  image: mongoImage(VERSION),
  kinds: [[]],
  adapt() {},
  run: (kube, pod, script) => evaluate(kube, pod, `db = db.getSiblingDB('shop'); ${script}`),
  async ready(kube) {
    await eventually(() => kube.ok(['wait', '--for=condition=Ready', 'pod/mongodb-1']));
    await eventually(() => evaluate(kube, 'mongodb-0', 'while (rs.status().votingMembersCount < 2) sleep(1000); true'));
  },
  seed: `db.items.insertMany(Array.from({ length: 200 }, (_, n) => ({ n, text: 'ü'.repeat(n), bytes: BinData(0, 'AP8=') })));
    for (const name of ['pairs', 'marks', 'stop']) db.createCollection(name);
    db.items.createIndex({ n: 1 }, { unique: true })`,
  load: `${PAIR} for (let n = 1; !db.stop.findOne(); n++) { pair('pairs', n); sleep(100); } true`,
  stop: "db.stop.insertOne({}); db.items.dropIndex('n_1'); db.items.updateMany({}, { $set: { n: 1 } }).acknowledged",
  // The oplog has milliseconds.
  commit: (numbers) => `${PAIR} const times = [];
    for (const n of [${numbers}]) { pair('marks', n); times.push(new Date().toISOString()); sleep(2); } times`,
  holds: (last) =>
    `db.marks.countDocuments() === ${2 * last} && db.marks.countDocuments({ _id: { $gte: -${last}, $lte: ${last} } }) === ${2 * last}`,
  digest: '[db.runCommand({ dbHash: 1 }).collections, db.items.getIndexes()]',
  async failOver(kube, kill) {
    await kill();
    const script = `const config = rs.conf();
      db.runCommand({ replSetReconfig: { ...config, members: config.members.slice(1) }, force: true });
      while (!db.hello().isWritablePrimary) sleep(200); true`;
    await evaluate(kube, 'mongodb-1', script);
  },
  breakLog: (kube) => evaluate(kube, 'mongodb-1', "db.runCommand({ setFeatureCompatibilityVersion: '5.0' }).ok"),
});
