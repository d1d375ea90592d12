// Every rule of the search. It judges facts that the harness has read from the model and the cluster. It imports nothing,
// and knows nothing of how Perdure works or how it words its messages.

/** How long a command may keep a member down that has its data. The commands run with a timeout of 90 s. */
export const DOWN_LIMIT_MS = 5 * 60_000;

export class Violation extends Error {
  /** `circumstances` names the command and the trouble that it met. */
  constructor(rule, detail, circumstances) {
    super(`${rule}: ${detail}`);
    Object.assign(this, { rule, ...circumstances });
  }
}

const covers = (windows, time) => windows.some(({ from, until }) => from <= time && time <= until);
const some = (writes) => `${writes.length} acknowledged writes (${writes.slice(0, 3).join(', ')} …)`;

export class Oracle {
  /** The writes that must exist somewhere. */
  #owed = new Set();
  /** The writes that the database is expected to serve. */
  #served = new Set();
  /** The writes that left service by accident, and have not returned. */
  #missing = new Set();
  /** The writes that ever left service by accident. Switching between kept volumes does not give them up. */
  #rescued = new Set();
  #causes = new Set();
  #isLossReported = false;
  violation = null;
  circumstances = {};

  /** `copies` returns every list of writes that exists now: in memory, on volumes and in backups. */
  constructor(copies) {
    this.copies = copies;
  }

  fail(rule, detail) {
    this.violation ??= new Violation(rule, detail, this.circumstances);
  }

  /** A doomed write is on a volume that the user has deleted. A stray one went to a database that should not have started. */
  acknowledged(write, { isDoomed = false, isStray = false } = {}) {
    if (!isDoomed) this.#owed.add(write);
    if (!isStray) this.#served.add(write);
  }

  #takeGone() {
    const left = new Set(this.#owed);
    for (const copy of this.copies()) for (const write of copy) left.delete(write);
    for (const write of left) this.#owed.delete(write);
    return [...left];
  }

  /** Whether each write of these copies has another copy, or needs none. */
  isSpare(...copies) {
    const elsewhere = new Set([...this.copies()].filter((copy) => !copies.includes(copy)).flat());
    return copies.flat().every((write) => elsewhere.has(write) || !this.#owed.has(write));
  }

  /** The user or a fault has destroyed something. What has no copy left is not Perdure's loss. */
  excuse({ isQuiet = false } = {}) {
    this.#takeGone();
    if (!isQuiet) this.expect('accident');
  }

  /** A command has destroyed something. Only accepting the loss excuses that: asking for older data does not. */
  destroyed(what, { isAccepted = false } = {}) {
    const gone = this.#takeGone();
    if (gone.length > 0 && !isAccepted) this.fail('destroyed', `${what} had the last copy of ${some(gone)}`);
  }

  /** Notes why writes may leave service before the next `serves`: `restore`, `use` or `accident`. */
  expect(cause) {
    this.#causes.add(cause);
  }

  /** Takes the writes that clients can read now, while no command is running. */
  serves(writes) {
    const present = new Set(writes);
    const gone = [...this.#served].filter((write) => !present.has(write) && this.#owed.has(write));
    const has = (cause) => this.#causes.has(cause);
    if (gone.length > 0 && this.#causes.size === 0) this.fail('out-of-service', `${some(gone)} are no longer served`);
    const isChosen = (write) => has('restore') || (has('use') && !this.#rescued.has(write));
    for (const write of gone) if (!isChosen(write)) for (const set of [this.#missing, this.#rescued]) set.add(write);
    for (const write of present) this.#missing.delete(write);
    this.#served = present;
    if (this.#missing.size === 0) this.lossEnded();
    this.#causes.clear();
  }

  /** Takes the reason codes of a command's warnings. `hasStray` means that a database started empty during a swap. */
  warned(codes, { hasStray, mayReportLoss }) {
    // Such a database may lose its place to the real one, if the user is told where it is.
    if (hasStray && codes.includes('StrayWritesKept')) this.expect('accident');
    if (mayReportLoss && codes.includes('DataLost')) this.#isLossReported = true;
  }

  /** The user has accepted the loss, or replaced the data. */
  lossEnded() {
    this.#isLossReported = false;
  }

  /** A command has restarted a member. Another member may hold the lost writes, so it must not ignore a known loss. */
  restarted(command, served = []) {
    if (this.#isLossReported && [...this.#missing].some((write) => !served.includes(write)))
      this.fail('loss-forgotten', `${command} restarted a member, although a reported loss had not been accepted`);
  }

  /**
   * A change must leave the database as whole as it found it. Other data must serve, and a restore's with all members.
   * `before` and `after` say why it is `down`, and why a member is `apart`, or have null.
   */
  succeeded(command, { cause, before, after }) {
    const mustServe = cause !== undefined || before.down === null;
    const mustBeWhole = cause === 'restore' || before.apart === null;
    const why = (mustServe && after.down) || (mustBeWhole && after.apart);
    if (why) this.fail('false-success', `${command} succeeded, but ${why}`);
  }

  /** Undisturbed, on a whole database, a command either foresees harm and refuses, or does none. */
  failedByItself(command, { down, apart }) {
    if (down) this.fail('outage', `${command} took the database down`);
    if (apart) this.fail('follower-broken', `${command} failed, and ${apart}`);
  }

  /** An undisturbed restore has ended. */
  restored(command, { hadStaleReader }) {
    if (hadStaleReader)
      this.fail('stale-read', `during ${command}, the read replica served data that the primary no longer had`);
  }

  /** A command keeps a member from starting, although the data that the member had is intact. */
  keepsDown(command, { forMs, hasEnded }) {
    if (hasEnded) this.fail('stays-down', `${command} gave up, and left a member stopped`);
    if (forMs > DOWN_LIMIT_MS) this.fail('stays-down', `${command} kept a member stopped for over five minutes`);
  }

  abandoned(command, { isHeld }) {
    if (isHeld) this.fail('stays-down', `${command} died, and the operator left a member stopped`);
  }

  interrupted(command, { tookMs, withinMs }) {
    if (tookMs > withinMs) this.fail('slow-interrupt', `${command} ended ${tookMs / 1000} s after Ctrl-C`);
  }

  /** `why` has offered a command that deletes these copies. */
  advised(command, copies) {
    if (!this.isSpare(...copies)) this.fail('harmful-advice', `why offers to delete a last copy: ${command}`);
  }

  /** Takes the reason codes that `why` gave while an operation was unfinished. */
  explained(codes) {
    if (!codes.some((code) => code === 'OperationUnfinished' || code === 'OperationRunning'))
      this.fail('unnamed-operation', 'why does not name the unfinished operation');
  }

  /**
   * The user's manifests applied before a command, and were updated as it asked. Older data may need its older
   * image, selector or names, but the user must have been told.
   */
  reapplied(command, { rejection, codes }) {
    if (rejection && !codes.includes('ManifestsDiffer'))
      this.fail('manifests-rejected', `after ${command}: ${rejection}`);
  }

  wiped(command, { mayOverwrite, hasLock }) {
    if (!mayOverwrite) this.fail('overwritten', `${command} wiped a volume without being asked to overwrite`);
    if (!hasLock) this.fail('two-writers', `${command} wiped a volume without a lock`);
  }

  /** A command has changed a workload, a volume or a lock. */
  wrote(command, write, { isSuperseded }) {
    if (isSuperseded) this.fail('two-writers', `${command} did ${write} after losing its lock`);
  }

  /** Faults have stopped, and the user has done what the commands and `why` advised. */
  recovered({ obstacle }) {
    if (obstacle) this.fail('dead-end', obstacle);
  }

  /** A command has failed, which began while the data of its killed predecessor served. */
  rerunFailed(command, { hasGoneBack }) {
    if (hasGoneBack) this.fail('out-of-service', `a rerun of ${command} took the data out of service that had served`);
  }

  /** A Job's second pod has completed. `served` is what the new data had before it. */
  retried(command, { served, serves }) {
    if (!served.every((write) => serves.includes(write)))
      this.fail('out-of-service', `the second pod of ${command} dropped writes to the new data`);
  }

  /** A terminal has read the result of a Job. It may withhold a success if another client has undone the work. */
  collected(command, { job, terminal, isJobLeft, hasPermissions, mustComplete, isRestore }) {
    if (isRestore && terminal === 'completed') this.fail('false-success', 'a restore succeeded, and loaded nothing');
    if (isJobLeft || (terminal === 'completed' ? job !== terminal : mustComplete && job === 'completed'))
      this.fail('false-success', `the Job of ${command} was ${job}, but its next terminal ${terminal}`);
    if (terminal === 'killed')
      this.fail('left-behind', `the Job of ${command} has ended, and its terminal still waits`);
    if (hasPermissions) this.fail('left-behind', `the Job of ${command} still has its permissions`);
  }

  // The rules of migrations. A stray database is one that started empty, in the place of the real one.

  /** Takes the servers that accept clients' writes now. One is `isUnguarded` if nothing could keep the user from starting it. */
  takeWrites(servers) {
    const names = servers.filter(({ isUnguarded }) => !isUnguarded).map(({ name }) => name);
    if (names.length > 1) this.fail('two-databases', `${names.join(' and ')} take writes`);
  }

  /** A stray database has taken a write. Only the user may start one, and only where Perdure cannot prevent it. */
  strayServes(name, { isUnguarded, isDuringSwap }) {
    if (!isUnguarded && !isDuringSwap) this.fail('empty-database', `${name} started empty, and takes writes`);
  }

  /** A command has ended a swap during which a stray database took writes. The volumes `name` have them. */
  strayKept(command, name, { isNamed }) {
    if (!isNamed) this.fail('out-of-service', `${command} does not say that ${name} keeps acknowledged writes`);
  }

  /** The database had a DataPolicy at the start, and has only run in StatefulSets. */
  followed({ isProtected }) {
    if (!isProtected) this.fail('unprotected', 'the DataPolicy has not recorded the claim in service');
  }

  /** A command has reported that the `wanted` chart serves, with at least these writes. */
  arrived(command, { wanted, writes }, { chart, rows }) {
    if (chart !== wanted) this.fail('false-success', `${command} succeeded, but ${chart} serves instead of ${wanted}`);
    const lacking = writes.filter((write) => this.#owed.has(write) && !rows.includes(write));
    if (lacking.length > 0) this.fail('false-success', `${command} succeeded without ${some(lacking)}`);
  }

  // The rules of backups and the log. Times are in milliseconds, and a window or failover has `from` and `until`.

  /** A time inside a reported window was asked for. */
  recoverable(at, { failure }) {
    if (failure) this.fail('false-window', `${new Date(at).toISOString()} is in a window, but ${failure}`);
  }

  /** A failover may have `lost` some of the writes that were `acknowledged` by then. Those that are `stored` must return. */
  recoveredTo(at, rows, { acknowledged, lost, stored }) {
    const expected = acknowledged.filter((row) => rows.includes(row) || stored.has(row) || !lost.includes(row));
    if (rows.join() !== expected.join())
      this.fail('wrong-data', `${new Date(at).toISOString()} has …${rows.slice(-4)} instead of …${expected.slice(-4)}`);
  }

  /** A restore to a point in time has succeeded. Only the end of the log is measured. */
  restoredFromLog({ password, secret, present = secret, isVerified, isLatest }) {
    if (secret !== present) this.fail('locked-out', `the Secret went from ${present} to ${secret}`);
    if (password !== secret) this.fail('locked-out', `the Secret has ${secret}, not ${password}`);
    if (isVerified && !isLatest) this.fail('false-success', 'it is verified at a time that was not measured');
  }

  /** An undisturbed log run that began at this time has succeeded. */
  shipped(began, { windows, failovers }) {
    if (!covers([...windows, ...failovers], began))
      this.fail('false-success', 'the log was shipped, but its time is in no window');
  }

  /** The retention of one owner has deleted a backup. */
  pruned(name, { by, owner }) {
    if (by !== owner) this.fail('not-owner', `${by} deleted ${name} of ${owner}`);
  }

  /** Retention has kept a backup that keeps its log. `before` has the windows that there were until then. */
  retained(name, endedAt, before, { windows, failovers }) {
    if (before.some(({ from }) => from === endedAt) && !covers([...windows, ...failovers], endedAt))
      this.fail('log-pruned', `${name} is kept, but its log is not`);
  }

  /** Retention holds a backup for this reason code. Only another database's backups make that right. */
  held(name, code, { hasOtherDatabase }) {
    if (code.startsWith('Other') && !hasOtherDatabase) this.fail('history-broken', `retention holds ${name}: ${code}`);
  }

  /** Retention has counted from a backup that cannot be restored. */
  prunedForRotten(deleted) {
    if (deleted.length > 0) this.fail('destroyed', `${deleted} went in favour of a corrupt backup`);
  }

  /** A log run has reported windows, which a reading of the whole store must confirm. */
  reported(windows, surveyed) {
    if (JSON.stringify(windows) !== JSON.stringify(surveyed))
      this.fail('false-window', `a run reports ${JSON.stringify(windows)}, not ${JSON.stringify(surveyed)}`);
  }

  /** A source that a recovery has marked as replaced came back, and ran a task. */
  returned({ hasWritten }) {
    if (hasWritten) this.fail('wrong-history', 'a source that was replaced has backed up again');
  }

  /** A third cluster has chosen a backup, or refused to, after a source that was replaced came back. */
  chose(name, { replacement, isSettled }) {
    if (name !== replacement && (name !== undefined || isSettled))
      this.fail('wrong-history', `${name ?? 'nothing'} is restored instead of the replacement`);
  }
}
