// Prints the server's time and the position of the last oplog entry, for log.ts. The time is read before the position.
// Every write made before that time is therefore at or before that position.
const { earlier, purpose } = JSON.parse(env.PERDURE_REQUEST);
const MAJORITY_MS = 30000;
const isBefore = (a, b) => a.t < b.t || (a.t === b.t && a.i < b.i);

function end() {
  if (!hello.setName) return { unavailable: 'has no oplog. Run it as a replica set, which may have one member' };
  if (promptly(admin, { getCmdLineOpts: 1 }).parsed.sharding)
    return { unavailable: 'is only a part of a sharded cluster' };
  const time = hello.localTime.toISOString();
  let status = promptly(admin, { replSetGetStatus: 1 });
  const { ts, t: term } = status.optimes.appliedOpTime;
  // Before archiving, wait until a majority of the members has the last entry, so that it cannot be rolled back.
  const deadline = Date.now() + MAJORITY_MS;
  while (purpose === 'archive' && isBefore(status.optimes.lastCommittedOpTime.ts, ts)) {
    if (Date.now() > deadline)
      throw new Error('its latest writes have not reached a majority, so they could be rolled back');
    sleep(100);
    status = promptly(admin, { replSetGetStatus: 1 });
  }
  if (status.myState !== 1 || Number(status.term) !== Number(term)) throw new Error('the primary has changed');
  const diverged = [];
  for (const cursor of earlier) {
    const [t, i, wanted] = cursor.split(':').map(Number);
    const entry = oplog.findOne({ ts: Timestamp({ t, i }) }, { t: 1 });
    if (entry ? Number(entry.t) !== wanted : !isBefore({ t, i }, oplogEnd(1))) diverged.push(cursor);
  }
  const database = promptly(admin, { replSetGetConfig: 1 }).config.settings.replicaSetId.toHexString();
  return {
    database,
    time,
    cursor: `${ts.t}:${ts.i}:${Number(term)}`,
    diverged,
    login: env.PERDURE_PASSWORD && !loginError ? 'login' : 'anonymous',
  };
}
emit(JSON.stringify(end()));
