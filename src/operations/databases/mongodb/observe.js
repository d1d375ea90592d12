// Prints an Answer (answer.ts) for each pod in the request, and for each primary that is not one of those pods.
const UNAUTHORIZED = 13;
const NOT_A_MEMBER = [93, 94];
const NO_REPLICATION = 76;
const NOT_ON_SHARDS = 51301;
const USER_WRITES_BLOCKED = 2;
// How long to wait for secondaries to catch up. The primary may not learn a secondary's position until the next
// heartbeat, and heartbeats are 2 s apart.
const CATCH_UP_MS = 3000;
const LONG_WAIT_SECONDS = 30;

const isBefore = (a, b) => a.t < b.t || (a.t === b.t && a.i < b.i);

// Returns each member's state and lag. Under write load, a secondary always trails the primary's current position. So
// lag is measured against a fixed target: the primary's position in `first`, the first replSetGetStatus reply.
function progress(admin, first, config) {
  const own = first.members.find((member) => member.self);
  const isBehind = (member) => member.optime !== undefined && isBefore(member.optime.ts, own.optime.ts);
  const delayed = config.members.filter((member) => member.secondaryDelaySecs > 0).map((member) => member.host);
  const isAwaited = (member) => member.state === 2 && !delayed.includes(member.name) && isBehind(member);
  let members = first.members;
  for (const end = Date.now() + CATCH_UP_MS; members.some(isAwaited) && Date.now() < end; ) {
    sleep(100);
    members = promptly(admin, { replSetGetStatus: 1 }).members;
  }
  return members.map((member) => ({
    host: member.name,
    state: member.stateStr,
    reachable: member.health === 1,
    behind: isBehind(member) ? Math.max(1, own.optime.ts.t - member.optime.ts.t) : 0,
  }));
}

function writeLock(admin) {
  try {
    if (promptly(admin, { currentOp: 1, opid: -1 }).fsyncLock) return { lock: 'db.fsyncLock()' };
    const mode = promptly(admin, { serverStatus: 1 }).repl?.userWriteBlockMode;
    return { lock: mode === USER_WRITES_BLOCKED ? 'setUserWriteBlockMode' : null };
  } catch (error) {
    return { lockError: error.message };
  }
}

// The server does not say who blocks whom. The likely blocker is the oldest exclusive lock or open transaction.
function lockWait(admin) {
  const operations = (...stages) =>
    admin.runCommand({
      aggregate: 1,
      pipeline: [{ $currentOp: { allUsers: true } }, ...stages],
      cursor: {},
      maxTimeMS: 1000,
    }).cursor.firstBatch;
  const long = { $gte: LONG_WAIT_SECONDS };
  const [waiting] = operations(
    { $match: { waitingForLock: true, secs_running: long, client: { $exists: true } } },
    { $group: { _id: null, sessions: { $sum: 1 }, seconds: { $max: '$secs_running' } } },
  );
  if (!waiting) return null;
  const exclusive = ['Global', 'Database', 'Collection'].map((level) => ({
    [`locks.${level}`]: { $in: ['W', 'R'] },
    secs_running: long,
  }));
  const transaction = { 'transaction.timeOpenMicros': { $gte: LONG_WAIT_SECONDS * 1e6 } };
  const [holder] = operations(
    { $match: { waitingForLock: false, $or: [...exclusive, transaction] } },
    { $project: { opid: 1, client: 1, secs_running: 1, 'transaction.timeOpenMicros': 1 } },
    { $sort: { secs_running: -1, 'transaction.timeOpenMicros': -1 } },
  );
  const found = { sessions: waiting.sessions, seconds: Number(waiting.seconds) };
  if (!holder) return found;
  if (!holder.opid) return { ...found, blocker: `probably an idle transaction of ${holder.client}` };
  return { ...found, blocker: `probably operation ${holder.opid}`, release: `db.killOp(${holder.opid})` };
}

// Returns a Service (../service.ts).
function service(admin) {
  const found = {};
  try {
    const { connections, security } = admin.runCommand({
      serverStatus: 1,
      metrics: 0,
      wiredTiger: 0,
      locks: 0,
      maxTimeMS: 1000,
    });
    const [current, available] = [Number(connections.current), Number(connections.available)];
    found.connections = [{ used: current - 1, limit: current + available, setting: 'net.maxIncomingConnections' }];
    const until = Number(security?.SSLServerCertificateExpirationDate);
    found.certificate = until > 0 ? { until } : null;
    found.lockWait = lockWait(admin);
  } catch {
    // What is missing is reported as not checked.
  }
  return found;
}

// Returns the default write concern. A shard refuses this query, so "majority" is assumed there, because chunk
// migrations and transactions need a majority.
function defaultConcern(admin) {
  try {
    const { defaultWriteConcern, defaultWriteConcernSource } = promptly(admin, { getDefaultRWConcern: 1 });
    return { defaultW: defaultWriteConcern?.w, isDefaultImplicit: defaultWriteConcernSource === 'implicit' };
  } catch (error) {
    if (error.code !== NOT_ON_SHARDS) throw error;
    return { defaultW: 'majority' };
  }
}

function describe(admin, hello, answer) {
  if (hello.msg === 'isdbgrid') return { state: 'MONGOS' };
  try {
    answer.version = promptly(admin, { buildInfo: 1 }).version;
  } catch (error) {
    if (!hello.arbiterOnly) throw error;
  }
  if (hello.arbiterOnly) return { state: 'ARBITER' };
  try {
    answer.compatibility = promptly(admin, {
      getParameter: 1,
      featureCompatibilityVersion: 1,
    }).featureCompatibilityVersion;
  } catch (error) {
    // Before its initial sync, a member has no feature compatibility version, and this query fails. So errors are
    // ignored, except for a permission error from a replica set member.
    if (error.code === UNAUTHORIZED && hello.setName) throw error;
  }
  if (hello.isreplicaset) return { state: 'REMOVED' };
  let status;
  try {
    status = promptly(admin, { replSetGetStatus: 1 });
  } catch (error) {
    if (NOT_A_MEMBER.includes(error.code)) return { state: 'REMOVED' };
    if (error.code !== NO_REPLICATION) throw error;
    const { storage } = promptly(admin, { getCmdLineOpts: 1 }).parsed;
    return { state: 'STANDALONE', directory: storage?.dbPath ?? '/data/db', ...writeLock(admin) };
  }
  const { config, commitmentStatus } = promptly(admin, {
    replSetGetConfig: 1,
    commitmentStatus: status.myState === 1,
  });
  const own = { state: status.members.find((member) => member.self).stateStr, term: status.term, config };
  if (status.myState !== 1) return own;
  return {
    ...own,
    ...writeLock(admin),
    committed: commitmentStatus,
    ...defaultConcern(admin),
    members: progress(admin, status, config),
  };
}

function ask(pod, address) {
  let connection;
  try {
    connection = open(address);
    const { admin, hello, usesKey } = connection;
    const answer = { pod, host: hello.me, setName: hello.setName, primary: hello.primary };
    const described = describe(admin, hello, answer);
    return { ...answer, ...described, service: service(admin), ...(usesKey && { usesKey }) };
  } catch (error) {
    if (error.code !== UNAUTHORIZED) return { pod, error: error.message };
    return { pod, error: connection.loginError ?? error.message, unauthorized: true };
  }
}

const answers = [];
for (const { pod, ip } of JSON.parse(env.PERDURE_REQUEST))
  answers.push(ask(pod, ip ? `${ip}:${env.PERDURE_PORT}` : LOCAL));
for (const primary of new Set(answers.map((answer) => answer.primary)))
  if (primary && !answers.some((answer) => answer.host === primary)) answers.push(ask(undefined, primary));
emit(EJSON.stringify(answers));
