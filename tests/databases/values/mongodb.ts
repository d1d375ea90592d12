import { mongodbBackup } from '../../../src/operations/databases/mongodb/backup/index.ts';
import { mongoPrograms } from '../../rig/databases/mongodb.ts';
import { MARKER, type Subject } from './server.ts';

/** Expressions of mongosh, for each BSON type that it can write. The first two are close. */
const VALUES = [
  '0.3, 0.30000000000000004, NaN, -Infinity, Double(-0), 5e-324',
  `'a', 'a ', '', '😀\\0', '${MARKER}'`,
  "{ a: 1, b: 2 }, { b: 2, a: 1 }, {}, { 'a.b': { '': 1 } }",
  '[1, 2], [2, 1], [], [[null]]',
  "BinData(0, 'AP8='), BinData(128, 'AP8='), BinData(0, ''), UUID()",
  'ObjectId(), ObjectId()',
  'true, false',
  'new Date(0), new Date(-1), new Date(8.64e15)',
  "null, 'null'",
  '/a/i, /a/m',
  "Code('a'), Code('b')",
  "Code('a', { a: 1 }), Code('a', { a: 2 })",
  "BSONSymbol('a'), 'b'",
  "Int32(1), Long('1'), Int32(-2147483648)",
  "Long('9223372036854775807'), Long('9223372036854775806')",
  'Timestamp({ t: 1, i: 1 }), Timestamp({ t: 1, i: 2 }), Timestamp({ t: 0, i: 0 }), Timestamp({ t: 4294967295, i: 4294967295 })',
  "Decimal128('1.10'), Decimal128('1.1'), Decimal128('-0'), Decimal128('NaN'), Decimal128('1E-6176')",
  'MinKey(), MaxKey()',
  'MaxKey(), MinKey()',
];
const forTypes = (statement: string) =>
  `for (const [at, values] of [${VALUES.map((values) => `[${values}]`)}].entries()) { const c = db.getCollection('type' + at); ${statement} }`;

export const mongodb: Subject = {
  commands: mongodbBackup,
  programs: () => mongoPrograms('8.0.23'),
  env: () => ({
    PERDURE_TLS: 'false',
    MONGOSH_FORCE_DISABLE_TELEMETRY_FOR_TESTING: '1',
  }),
  shell: {
    serve:
      'mongod --dbpath "$DATA" --bind_ip 127.0.0.1 --port $PERDURE_PORT --nounixsocket --setParameter disableLogicalSessionCacheRefresh=true',
    client: 'mongosh --quiet --norc --host 127.0.0.1 --port $PERDURE_PORT --eval "$(cat)"',
  },
  ping: '1',
  types: VALUES.length,
  // An insert would replace an empty timestamp with the time.
  seed: `${forTypes('for (const [_id, v] of values.entries()) { c.insertOne({ _id }); c.updateOne({ _id }, { $set: { v } }); }')}
    db.createView('seen', 'type0', []); db.type0.createIndex({ v: -1 }, { sparse: true });
    db.createCollection('series', { timeseries: { timeField: 't' } }); db.series.insertOne({ t: new Date(0), v: 0.1 });
    db.createRole({ role: 'readers', privileges: [], roles: ['read'] }); db.createUser({ user: 'reader', pwd: 'x', roles: ['readers'] });`,
  print: `${forTypes("for (const bson of c.find({}, {}, { raw: true }).sort({ _id: 1 }).toArray()) print(at, bson.toString('hex'));")}
    print(db.seen.countDocuments(), db.type0.getIndexes(), db.series.findOne(), db.getUser('reader').roles, db.getRole('readers').roles)`,
  change: forTypes('c.replaceOne({ _id: 0 }, { v: values[1] });'),
  typed: /\.type\d/,
  bulk: `db.aggregate([{ $documents: [{ n: { $range: [0, 200000] } }] }, { $unwind: '$n' },
    { $set: { f: { $rand: {} }, t: '$$NOW', s: 's'.repeat(128) } }, { $out: 'bulk' }])`,
};
