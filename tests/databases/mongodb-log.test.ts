// The oplog of one server. mongodb-pitr.test.ts has the commands, on a cluster.
import { expect, it, onTestFinished } from 'vitest';
import { Archive } from './values/log.ts';
import { mongodb } from './values/mongodb.ts';
import { Server } from './values/server.ts';

const BEFORE = `rs.initiate(); while (!db.hello().isWritablePrimary) sleep(100);
  db.old.insertOne({ n: 1 }); db.old.createIndex({ n: 1 }, { unique: true }); db.old.createIndex({ m: 1 });
  db.replaced.insertOne({}); db.getSiblingDB('gone').c.insertOne({});`;
const CHANGES = `db.old.dropIndex('n_1'); db.old.insertMany([{ n: 1 }, { n: 1 }]); db.old.hideIndex('m_1');
  db.old.renameCollection('replaced', true); db.getSiblingDB('gone').dropDatabase();
  db.replaced.aggregate([{ $out: 'copied' }]).toArray(); db.copied.deleteOne({}); db.series.insertOne({ t: new Date(1), v: 2 });
  db.createCollection('french', { collation: { locale: 'fr' } }); db.french.createIndex({ a: 1 }, { collation: { locale: 'simple' } });
  db.french.insertOne(new Map([['_id', 1], ['2', 1], ['1', 1]]));
  db.createCollection('ring', { capped: true, size: 4096, max: 2 }); for (const _id of [1, 2, 3]) db.ring.insertOne({ _id });
  const session = db.getMongo().startSession(); session.startTransaction();
  for (const _id of [1, 2, 3]) session.getDatabase('test').large.insertOne({ _id, text: 'x'.repeat(7e6) });
  session.commitTransaction();`;
const PRINT = `${mongodb.print}; print(db.runCommand({ dbHash: 1 }).collections, db.getSiblingDB('gone').c.countDocuments(),
  db.replaced.getIndexes(), db.french.getIndexes(), db.series.countDocuments())`;

it.skipIf(mongodb.programs().includes(null))('replays every type, schema changes and a large transaction', async () => {
  const source = await Server.create({
    ...mongodb,
    shell: { ...mongodb.shell, serve: `${mongodb.shell.serve} --replSet rs0` },
  });
  const copy = await Server.create(mongodb);
  onTestFinished(async () => void (await Promise.all([source.remove(), copy.remove()])));
  await source.initialize();
  source.ask(BEFORE);
  const archive = await new Archive(mongodb.commands.log, source).begin();
  const backup = { data: source.run(mongodb.commands.save), locations: 'dbpath\t@/data' };
  source.ask(mongodb.seed + CHANGES);
  await archive.save();

  copy.load(backup);
  expect((await archive.replay(copy, backup)).counts).toContain('gone.c\t1');
  await copy.start();
  expect(copy.ask(PRINT)).toBe(source.ask(PRINT));
});
