// The part of mongosh that Perdure's scripts use. They expect every call to block, so they run in a worker thread, which
// waits for script.ts to answer each call.
const { parentPort, receiveMessageOnPort, workerData } = require('node:worker_threads');
const { script, env, port, answered } = workerData;

function call(name, ...args) {
  Atomics.store(answered, 0, 0);
  parentPort.postMessage({ name, args });
  Atomics.wait(answered, 0, 0);
  const { result, error } = receiveMessageOnPort(port).message;
  if (error) throw Object.assign(new Error(error.message), { code: error.code });
  return result;
}

// A value of a type that JavaScript lacks. `canonical` is its Extended JSON.
class Typed {
  constructor(canonical, members) {
    Object.assign(this, { canonical }, members);
  }
}
const Timestamp = ({ t, i }) => new Typed({ $timestamp: { t, i } }, { t, i });
const Long = (text) => new Typed({ $numberLong: text }, { valueOf: () => Number(text), toString: () => text });

function revived(_name, value) {
  if (value?.$numberInt) return Number(value.$numberInt);
  if (value?.$numberDouble) return Number(value.$numberDouble);
  if (value?.$numberLong) return Long(value.$numberLong);
  if (value?.$date) return new Date(value.$date.valueOf());
  if (value?.$timestamp) return Timestamp(value.$timestamp);
  if (value?.$oid) return new Typed(value, { toHexString: () => value.$oid });
  return value?.$binary ? new Typed(value) : value;
}

function extended(value, relaxed) {
  if (typeof value === 'number' && !relaxed)
    return { [value === (value | 0) ? '$numberInt' : '$numberDouble']: String(value) };
  if (value instanceof Date) return { $date: relaxed ? value.toISOString() : { $numberLong: String(Number(value)) } };
  if (value instanceof Typed) return relaxed && value.canonical.$numberLong ? Number(value) : value.canonical;
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((each) => extended(each, relaxed));
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, extended(each, relaxed)]));
}

const EJSON = {
  parse: (text) => JSON.parse(text, revived),
  stringify: (value, _replacer, _space, { relaxed = true } = {}) => JSON.stringify(extended(value, relaxed)),
};

function databaseOf(connection, database) {
  const runCommand = (command) => EJSON.parse(call('run', connection, database, extended(command, false)));
  function* documentsOf(command, raw) {
    const cursor = call('cursor', connection, database, extended(command, false));
    for (let batch = call('next', cursor, raw); batch !== null; batch = call('next', cursor, raw))
      yield* raw ? batch : batch.map(EJSON.parse);
  }
  const cursorOf = (command, raw = false) => ({
    sort: (sort) => cursorOf({ ...command, sort }, raw),
    limit: (limit) => cursorOf({ ...command, limit }, raw),
    readPref: () => cursorOf(command, raw),
    next: () => documentsOf(command, raw).next().value ?? null,
    toArray: () => [...documentsOf(command, raw)],
    forEach(take) {
      for (const each of documentsOf(command, raw)) take(each);
    },
  });
  function getCollection(name) {
    const find = (filter, projection, { raw } = {}) => cursorOf({ find: name, filter, projection }, raw);
    const aggregate = (pipeline) => cursorOf({ aggregate: name, pipeline, cursor: {} });
    const counting = { $group: { _id: 1, count: { $sum: 1 } } };
    return {
      find,
      aggregate,
      findOne: (filter, projection) => find(filter, projection).limit(1).next(),
      countDocuments: ($match) => Number(aggregate([{ $match }, counting]).next()?.count ?? 0),
      distinct: (key, query) => runCommand({ distinct: name, key, query }).values,
      getIndexes: () => cursorOf({ listIndexes: name }).toArray(),
      validate: () => runCommand({ validate: name }),
    };
  }
  return {
    runCommand,
    getCollection,
    getSiblingDB: (name) => databaseOf(connection, name),
    getCollectionInfos: (filter, options) => cursorOf({ listCollections: 1, filter, ...options }).toArray(),
    auth: (user, password) => call('logIn', connection, database, user, password),
    changeUserPassword: (updateUser, pwd, writeConcern) => runCommand({ updateUser, pwd, writeConcern }),
  };
}

function Mongo(uri) {
  const connection = call('open', uri.split('/')[2]);
  this.getDB = (name) => databaseOf(connection, name);
}

// The only file that a script reads is the container's key file, so it gets no access to the files of this host.
const modules = { 'node:crypto': require('node:crypto'), 'node:fs': { readFileSync: () => env.key } };
const globals = {
  Mongo,
  EJSON,
  Timestamp,
  process: { env },
  require: (name) => modules[name],
  print: (line) => call('print', line),
  sleep: (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms),
};
new Function(...Object.keys(globals), script)(...Object.values(globals));
