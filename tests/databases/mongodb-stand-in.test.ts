// Perdure's stand-in must print what mongosh and mongodump print. budget.test.ts runs it in a small container.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { buffer, text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../src/base/clock.ts';
import { mongodbAccounts } from '../../src/operations/databases/mongodb/accounts/index.ts';
import { fieldsOf, textOf } from '../../src/operations/databases/mongodb/backup/bson.ts';
import { inServer } from '../../src/operations/databases/mongodb/backup/scripts.ts';
import { withRequest } from '../../src/operations/databases/mongodb/client.ts';
import { shell } from '../../src/operations/databases/shell/script.ts';
import { ASKING, standIn } from '../../src/operations/databases/stand-in.ts';
import { has } from '../rig/process.ts';
import { mongodb } from './values/mongodb.ts';
import { Server } from './values/server.ts';

const { commands } = mongodb;
const PASSWORD = `ü "b" $c'ª`;
const TLS = '--tlsCAFile=ca.pem --tlsCertificateKeyFile=server.pem';
const LOG_IN = "db.getSiblingDB('admin').auth('root', process.env.PERDURE_PASSWORD);";

/** A replica set that needs a password and a client certificate. */
const secured = {
  ...mongodb,
  env: (server: Server) => ({
    ...mongodb.env(server),
    PERDURE_PASSWORD: PASSWORD,
    PERDURE_TLS: 'true',
    PERDURE_TLS_CA: 'ca.pem',
    PERDURE_TLS_CERT: 'server.pem',
  }),
  shell: {
    initialize: `mkdir "$DATA"; (umask 077; echo secretsecret >key)
      for name in other ca; do openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=$name -keyout key.pem -out $name.pem; done
      cat key.pem ca.pem >server.pem`,
    serve: `${mongodb.shell.serve} --replSet=rs --keyFile=key --tlsMode=requireTLS --tlsAllowInvalidHostnames ${TLS}`,
    client: `${mongodb.shell.client} --tls --tlsAllowInvalidHostnames ${TLS}`,
  },
};

const SET_UP = `rs.initiate({ _id: 'rs', members: [{ _id: 0, host: 'localhost:' + process.env.PERDURE_PORT }] });
  while (!db.hello().isWritablePrimary) sleep(100);
  db.getSiblingDB('admin').createUser({ user: 'root', pwd: process.env.PERDURE_PASSWORD, roles: ['root'] }); ${LOG_IN}
  db.getSiblingDB('admin').createUser({ user: 'old', pwd: 'old', roles: ['root'], mechanisms: ['SCRAM-SHA-1'] });
  db.many.insertMany(Array.from({ length: 5000 }, () => ({})));
  db.createCollection('checked', { validator: { v: { $in: [0.1, Double(-0), NaN, Long('9223372036854775807'), Decimal128('-1.10'),
    Decimal128('1E-6176'), Decimal128('NaN'), /a/i, new Date(-1), ObjectId(), UUID(), Timestamp({ t: 1, i: 2 }), MinKey(), null, '😀'] } } });
  db.runCommand({ createIndexes: 'checked', indexes: [{ name: 'ordered', key: new Map([['b', 1], ['2', -1]]) }] });`;
const PRINT_DEFINITIONS = `print(EJSON.stringify(db.getCollectionInfos({ name: 'checked' })[0].options, null, 0, { relaxed: false }));
  print(db.checked.getIndexes(), db.many.countDocuments());`;

/** The namespaces in the prelude of an archive. */
function namespacesIn(backup: Buffer): string[] {
  const names = [];
  for (let at = backup.indexOf('\n') + 5; backup.readInt32LE(at) > 0; at += backup.readInt32LE(at)) {
    const fields = fieldsOf(backup.subarray(at, at + backup.readInt32LE(at)));
    names.push(['db', 'collection', 'type'].map((name) => textOf(fields.get(name))).join());
  }
  return names.sort();
}

describe.skipIf(mongodb.programs().includes(null) || !has('openssl'))('the stand-in for MongoDB', () => {
  let server: Server;
  async function exec([program, ...args], { input, output, signal }): Promise<void> {
    const child = spawn(program, args, server.options);
    input.pipe(child.stdin).on('error', () => {});
    child.stdout.pipe(output, { end: false });
    signal.addEventListener('abort', () => child.stdin.end());
    const [errors] = await Promise.all([text(child.stderr), once(child, 'close')]);
    throw new Error(errors);
  }
  const access = { clock: systemClock, signal: new AbortController().signal, exec };
  const outside = (command: readonly string[], values = {}, ...variables: string[]) =>
    standIn(String(server.run([...ASKING, ...variables, ...command], values)), access);
  const observe = withRequest('observe', [{ pod: 'db-0' }]);

  beforeAll(async () => {
    server = await Server.create(secured);
    await server.initialize();
    server.ask(SET_UP + mongodb.seed);
  });
  afterAll(() => server?.remove());

  it.for([
    ['count', commands.count, { checksums: 'true' }],
    ['count since a place in the oplog', commands.count, { state: '{"$timestamp":{"t":4000000000,"i":1}}' }],
    ['logins', commands.logins.read, {}],
    ['header', inServer('header'), {}],
    ['validate', commands.checks[0].command, {}],
  ])('prints the same as mongosh: %s', async ([, command, values]) => {
    expect(await text(outside(command, values))).toBe(String(server.run(command, values)));
  });

  it('observes the same as mongosh', async () => {
    const [{ service: _, ...expected }] = JSON.parse(String(server.run(observe)));
    expect(JSON.parse(await text(outside(observe)))).toMatchObject([{ ...expected, state: 'PRIMARY' }]);
  });

  it('logs in with either mechanism, and rejects a wrong password or certificate', async () => {
    const survey = (...variables: string[]) => text(outside(commands.survey, {}, ...variables));
    expect(await survey('PERDURE_USERNAME=old', 'PERDURE_PASSWORD=old')).toMatch(/^stand-in$/m);
    await expect(survey('PERDURE_PASSWORD=wrong')).rejects.toThrow('requires authentication');
    await expect(survey('PERDURE_TLS_CA=other.pem')).rejects.toThrow('verify');
  });

  it('logs in with the key file, as on a shard', async () => {
    const request = `${server.run([...ASKING, ...observe])}PERDURE_PASSWORD=\0PERDURE_KEY_FILE=key\0key=secretsecret`;
    expect(JSON.parse(await text(standIn(request, access)))).toMatchObject([{ state: 'PRIMARY', usesKey: true }]);
  });

  it('changes the configuration of the replica set, and a password', async () => {
    const configuration = async () => JSON.parse(await text(outside(observe)))[0].config;
    const before = await configuration();
    const after = { ...before, version: before.version + 1, members: [{ ...before.members[0], priority: 2.5 }] };
    await text(
      outside(withRequest('commands', [{ host: before.members[0].host, command: { replSetReconfig: after } }])),
    );
    expect(await configuration()).toEqual(after);
    const account = (verb: string) =>
      text(outside(shell(mongodbAccounts.scripts), {}, `verb=${verb}`, 'account=old', 'old=old', 'new=new'));
    await account('add');
    expect(await account('try')).toMatch(/^login rejected accepted$/m);
  });

  it('runs no code that a container names', async () => {
    await expect(text(standIn('task=constructor', access))).rejects.toThrow('not understood');
  });

  it('writes an archive that mongorestore loads, with the writes during the copy', async () => {
    const chunks: Buffer[] = [];
    server.ask(`${LOG_IN} db.large.insertOne({ v: 'a'.repeat(1e6) })`);
    for await (const chunk of outside(commands.save))
      if (chunks.push(chunk) === 1) server.ask(`${LOG_IN} db.many.insertOne({}); db.later.insertOne({})`);
    const copy = await Server.create(mongodb);
    onTestFinished(() => copy.remove());
    copy.load({ data: Buffer.concat(chunks), locations: `dbpath\t${copy.data}` });
    await copy.start();
    const print = `${PRINT_DEFINITIONS} print(db.later.countDocuments()); ${mongodb.print}`;
    expect(copy.ask(print)).toBe(server.ask(LOG_IN + print));
  });

  it('saves the namespaces that mongodump saves', async () => {
    // mongodump cannot write this collection's validator.
    server.ask(`${LOG_IN} db.checked.drop()`);
    expect(namespacesIn(await buffer(outside(commands.save)))).toEqual(namespacesIn(server.run(commands.save)));
  });

  it('fails if a collection is renamed during the copy', async () => {
    server.ask(`${LOG_IN} db.before.insertOne({ v: 'a'.repeat(1e6) })`);
    const chunks = outside(commands.save);
    await chunks.next();
    server.ask(`${LOG_IN} db.createCollection('a'); db.a.renameCollection('b')`);
    await expect(buffer(chunks)).rejects.toThrow('renames');
  });
});
