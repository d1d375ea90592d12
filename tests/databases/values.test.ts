// Every data type through the backup scripts of each database, on real servers of this host.
import { chownSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { compareContents, contentsOf } from '../../src/operations/backup/proof/contents.ts';
import { outcomeOfWrite } from '../../src/operations/backup/proof/durable-write.ts';
import { etcd } from './values/etcd.ts';
import { mongodb } from './values/mongodb.ts';
import { mariadb, mysql } from './values/mysql.ts';
import { postgresql } from './values/postgresql.ts';
import { redis, valkey } from './values/redis.ts';
import { MARKER, Server } from './values/server.ts';

const wanted = (process.env.PERDURE_VALUES ?? 'postgresql,redis,mariadb').split(',');
const writeOf = (server: Server, { commands }) => outcomeOfWrite(String(server.run(commands.durableWrite))).result;

for (const [name, subject] of Object.entries({ postgresql, redis, valkey, mariadb, mysql, mongodb, etcd })) {
  const isWanted = wanted.includes(name) || wanted.includes('all');
  describe.skipIf(!isWanted || subject.programs().includes(null))(`${name}, with ${subject.types} types,`, () => {
    let source: Server;
    let copy: Server;
    let backup: ReturnType<Server['backUp']>;
    let printed: string;
    let restored: ReturnType<Server['count']>;

    beforeAll(async () => {
      source = await Server.create(subject);
      await source.initialize();
      source.ask(subject.seed);
      printed = source.ask(subject.print);
      backup = source.backUp();
      copy = await Server.create(subject);
      expect(copy.load(backup)).not.toMatch(/^skipped/m);
      await copy.start();
      restored = copy.count();
    });
    afterAll(() => Promise.all([source?.remove(), copy?.remove()]));

    it('restores equal by its own client', () => {
      expect(copy.ask(subject.print)).toBe(printed);
      expect(backup.survey.filter(([kind]) => kind === 'altered')).toEqual([]);
      expect(compareContents(backup.contents, [], restored, false)).toMatchObject({ result: 'passed' });
    });

    it('proves a durable write only if it persists data, and changes nothing', () => {
      // PostgreSQL runs without fsync here, and Redis without save points.
      const expected = { postgresql: 'unknown', redis: 'skipped', valkey: 'skipped' }[name] ?? 'passed';
      expect(writeOf(copy, subject)).toBe(expected);
      expect(copy.count()).toEqual(restored);
    });

    it('fails the check for one changed value of any type', () => {
      copy.ask(subject.change);
      const changed = copy.count();
      const typed = backup.contents.objects.filter((object) => subject.typed.test(object.name));
      expect(typed).toHaveLength(subject.types);
      for (const object of typed)
        expect(compareContents({ objects: [object] }, [], changed, false)).toEqual({
          result: 'failed',
          detail: `values differ from the source's in ${object.name}`,
        });
    });

    it('does not fail the check for values that the source changed after its snapshot', () => {
      source.ask(subject.change);
      const outcome = compareContents(contentsOf(source.count(backup.state)), [], restored, false);
      expect(outcome.result).not.toBe('failed');
      expect(outcome.compared).not.toBe('values');
    });

    it("finds one changed value by the backup's own checksums", async () => {
      const other = await Server.create(subject);
      onTestFinished(() => other.remove());
      const data = Buffer.from(backup.data);
      for (let at = data.indexOf(MARKER); at >= 0; at = data.indexOf(MARKER, at)) data.write('F', at);
      expect(() => other.load({ ...backup, data })).toThrow(/checksum mismatch|CRC|sha256|values differ/);
    });

    it.runIf(name === 'postgresql').for([
      ['create table unrelated as select 1', true],
      ['alter table kept drop column n', false],
      ["alter type mood rename value 'glad' to 'happy'", false],
      ['alter type pair drop attribute b', false],
    ] as const)('after "%s", has the checksum of an unchanged table: %s', ([statement, hasChecksum]) => {
      source.ask('drop table if exists kept; create table kept (n int, m mood, p pair[])');
      const [, state] = source.survey().find(([kind]) => kind === 'state');
      source.ask(statement);
      expect('checksum' in source.count(state).find((object) => object.name.endsWith('.kept'))).toBe(hasChecksum);
    });

    it.runIf(name === 'mongodb')('fails a dump during which a collection is renamed', async () => {
      source.ask("db.large.insertOne({ v: 'a'.repeat(4e6) }); db.createCollection('old')");
      await expect(source.saveAround("db.old.renameCollection('new')")).rejects.toThrow('the schema changed');
    });

    it.runIf(name === 'valkey')('explains why a hash field with an expiry fails the backup', () => {
      source.ask('HSETEX session EXAT 4000000000 FIELDS 1 a b\n');
      onTestFinished(() => void source.ask('DEL session\n'));
      expect(() => source.run(subject.commands.save)).toThrow(/hash fields that have an expiry.*--volumes only/);
    });

    it.runIf(process.env.PERDURE_VALUES_COST)('prints what checksums cost', () => {
      source.ask(subject.bulk);
      const { state, data } = source.backUp();
      const steps = {
        ...(subject.plainDump && { 'plain dump': () => source.run(['sh', '-c', subject.plainDump]) }),
        save: () => source.run(subject.commands.save),
        count: () => source.count('', ''),
        'count with checksums': () => source.count(state),
      };
      for (const [step, run] of Object.entries(steps)) {
        const start = performance.now();
        run();
        console.log(
          `${name}, ${Math.round(data.length / 1e6)} MB, ${step}: ${Math.round(performance.now() - start)} ms`,
        );
      }
    });
  });
}

const wantsRedis = wanted.includes('redis') || wanted.includes('all');

describe.runIf(wantsRedis && process.getuid() === 0 && !redis.programs().includes(null))(
  'Redis that drops root and fixes no owners',
  () => {
    it.for(['--save 3600 1', '--appendonly yes'])('can write after a restore, with %s', async (option) => {
      const serve = `setpriv --reuid 999 --regid 999 --clear-groups ${redis.shell.serve} ${option}`;
      const subject = { ...redis, shell: { ...redis.shell, serve, initialize: 'install -d -o 999 "$DATA"' } };
      const [source, copy] = [await Server.create(subject), await Server.create(subject)];
      onTestFinished(async () => void (await Promise.all([source.remove(), copy.remove()])));
      await source.initialize();
      source.ask('SET a 1\n');
      const backup = source.backUp();
      expect(backup.owner).toBe('999:999');
      copy.load(backup);
      await copy.start();
      expect([copy.ask('GET a\n'), writeOf(copy, subject)]).toEqual(['"1"\n', 'passed']);
      chownSync(copy.data, 0, 0);
      expect(writeOf(copy, subject)).toBe('failed');
      chownSync(copy.data, 999, 999);
    });
  },
);
