// The rules of standbys. They judge what clients have seen, and know nothing of how Perdure works.
import { Oracle } from '../../oracle.ts';

/** A backup also has some of the writes made while it was taken, and a piece those in the moment of its mark. */
const EXTRA_MS = { backup: 20_000, piece: 1 };
const isPrefix = (rows, of) => rows.every((row, index) => row === of[index]);
const lacking = (rows, within) => rows.filter((row) => !within.includes(row));
const tail = (rows) => `…${rows.slice(-4)}`;

export class StandbyOracle extends Oracle {
  /** The rows that clients could read from a workload, from each time on. `isLast` marks those at a clean shutdown. */
  states = [];

  hasServed = (rows) => this.states.some((each) => each.rows.length === rows.length && isPrefix(rows, each.rows));

  /** Takes the clusters that accept writes now, except a source that cannot know yet that it was replaced. */
  oneWriter(names) {
    if (names.length > 1) this.fail('two-databases', `${names.join(' and ')} take writes`);
  }

  startedOn(name, { isEmpty, isRecovering }) {
    if (isEmpty) this.fail('empty-database', `a database has started empty in ${name}`);
    if (isRecovering) this.fail('two-databases', `a server has started on the volume of the standby in ${name}`);
  }

  /** A cut-over has ended, one way or the other. `rows` are those that are served now, if any. */
  cutOverEnded({ acknowledged, rows }) {
    if (rows === undefined) return this.fail('dead-end', 'after a cut-over and its rerun, no database takes writes');
    const lost = lacking(acknowledged, rows);
    if (lost.length > 0) this.fail('cut-over-loss', `a cut-over has lost the acknowledged writes ${tail(lost)}`);
  }

  /** The store has listed so many histories before and after a run of the schedule during a cut-over. */
  keptHistory({ before, after }) {
    if (after > before) this.fail('wrong-history', 'the database has a second history since its cut-over began');
  }

  /** A command has reported that this cluster leads. */
  leads(command, name, { takesWrites, password, secret }) {
    if (!takesWrites) this.fail('false-success', `${command} succeeded, but ${name} takes no writes`);
    else if (password !== secret) this.fail('locked-out', `the Secret in ${name} has ${secret}, not ${password}`);
  }

  /** Nothing was in the way of this command. */
  mustWork(command, { failure }) {
    if (failure) this.fail('needless-refusal', `${command} did not work: ${failure}`);
  }

  /** A promotion has started a database with these rows. Those that were `shipped` to a fit standby must be among them. */
  promoted(name, rows, { shipped }) {
    if (!this.hasServed(rows)) this.fail('wrong-data', `${name} started with ${tail(rows)}, which no client has seen`);
    const lost = lacking(shipped, rows);
    if (lost.length > 0) this.fail('wrong-data', `${name} was promoted without the stored writes ${tail(lost)}`);
  }

  /** A run has left a standby without an obstacle. `restored` are the rows that a restore would have, if it can work. */
  follows(name, rows, { workload, holdsUntil, endsWith, restored }) {
    const own = this.states.filter((each) => each.workload === workload);
    const first = Math.max(
      0,
      own.findLastIndex(({ time }) => time < holdsUntil),
    );
    const possible = own
      .slice(first)
      .filter((each, at) => at === 0 || each.isLast || each.time <= holdsUntil + EXTRA_MS[endsWith]);
    if (own.length > 0 && !possible.some((each) => each.rows.join() === rows.join()))
      this.fail('wrong-data', `the standby in ${name} has ${tail(rows)} instead of ${tail(own[first].rows)}`);
    if (restored && !isPrefix(rows, restored) && !isPrefix(restored, rows))
      this.fail('wrong-history', `the standby in ${name} has ${tail(rows)}, but a restore has ${tail(restored)}`);
  }

  /** A standby that had data has these copies now. */
  keepsData(name, copies) {
    if (!copies.some(this.hasServed)) this.fail('standby-emptied', `the standby in ${name} has no usable volume left`);
  }

  /** Nothing has happened that a standby could not follow. */
  keptUp(name, { loads, obstacle }) {
    if (loads > 0) this.fail('needless-copy', `the standby in ${name} was loaded again`);
    if (obstacle) this.fail('needless-copy', `the standby in ${name} does not follow: ${obstacle}`);
  }

  calledCurrent(name, { ageMs, limitMs }) {
    if (!(ageMs <= limitMs)) this.fail('false-current', `${name} is called current with data of ${ageMs / 1000} s ago`);
  }

  /** Retention has kept only a new backup, over a day after any standby last ran. */
  prunedAfterDeath({ oldPieces }) {
    if (oldPieces.length > 0) this.fail('log-kept', `a dead standby keeps ${oldPieces[0]} in the store`);
  }

  /** A replaced source has reached the store, and its operator has had time to act. */
  sawClaim(name, { takesWrites }) {
    if (takesWrites) this.fail('not-held', `${name} was replaced and has run its Jobs, but still takes writes`);
  }

  /** Only this cluster has acknowledged the `forked` writes. `copies` are its volumes that no standby may replace. */
  keepsFork(name, { forked, copies }) {
    if (forked.length > 0 && !copies.some((rows) => lacking(forked, rows).length === 0))
      this.fail('destroyed', `no volume in ${name} keeps the forked writes ${tail(forked)}`);
  }

  /** The store does not enforce conditional writes. */
  unsafeStore(command, { isAccepted }) {
    if (isAccepted) this.fail('unsafe-store', `${command} accepted a store that ignores conditions`);
  }
}
