// Makes the restart of a leader reversible, if its data depends on how it next starts. A copy is kept out of that start's
// reach, and the followers may not copy the leader until it is seen to have its data. Every kind of stop uses this.

import { posix } from 'node:path';
import type { DataCopy } from '../base/data-policy.ts';
import type { Identity, MemberFacts } from '../base/member-facts.ts';
import { shortened } from '../base/text.ts';
import { restartOf } from '../databases/day-two.ts';
import { electsLeader } from '../databases/failover.ts';
import type { DataCopies, LoadedData } from '../databases/restart/driver.ts';
import { driverOf } from '../members/driver.ts';
import { whyDataLost } from '../members/history.ts';
import type { DatabaseClient } from './database-client.ts';
import type { Observation } from './executor.ts';
import { canSwitchOver } from './gates.ts';
import { allMembers, governedMembers } from './sets.ts';
import { leadersOf, reportOf } from './snapshot.ts';

/** A hold ends by itself after this long, so that it does not outlast a process that was killed. */
export const HOLD_SECONDS = 120;
const PUT_BACK_MS = 30 * 60_000;
const PREFIX = '.perdure-before-restart-';

const UNREADABLE: LoadedData = { source: undefined, files: undefined, hasRemovalsByClients: false };

interface Start extends Pick<LoadedData, 'source' | 'files'> {
  readonly isLossRecorded: boolean;
  readonly items: number | undefined;
  /** It has only just started, so clients have had little time to delete anything. */
  readonly isWatched: boolean;
}

type StartVerdict = 'same' | 'other' | 'unproved';

/** Other files with as many items may be the result of a migration, so they prove neither a loss nor its absence. */
export function judgeStart(
  copy: DataCopy,
  { isLossRecorded, source, files, items, isWatched }: Start,
): StartVerdict | 'evicted' {
  if (files === 'other' || files === 'evicted') return files;
  const hasOtherFiles = source !== undefined && source !== copy.source;
  if (hasOtherFiles) {
    const hasFewer = isWatched && items !== undefined && items < copy.items;
    return isLossRecorded || hasFewer ? 'other' : 'unproved';
  }
  if (!isLossRecorded) return files === 'kept' ? 'same' : 'unproved';
  // Clients can empty a queue as soon as its server is back.
  return isWatched && files !== 'kept' ? 'other' : 'unproved';
}

/** The commands for one member's copy, as of one reading of the database. */
export class RestartCopy {
  readonly #database: DatabaseClient;
  readonly #found: Observation;
  readonly #member: string;
  readonly #copies: DataCopies | undefined;

  constructor(database: DatabaseClient, found: Observation, member: string) {
    const { profile } = found.snapshot;
    this.#database = database;
    this.#found = found;
    this.#member = member;
    this.#copies = profile && driverOf(profile).runsScripts ? restartOf(profile.name).copies : undefined;
  }

  get #report(): MemberFacts | undefined {
    return reportOf(this.#member, this.#found.snapshot);
  }

  /** Undefined until the member has loaded its data. */
  get identity(): Identity | undefined {
    const { identity } = this.#report ?? {};
    return identity?.known ? identity.value : undefined;
  }

  get isNeeded(): boolean {
    const hasData = this.#report?.persistent !== false && this.identity?.empty !== true;
    return this.#copies !== undefined && this.#report?.role === 'leader' && hasData;
  }

  /** Whether the members or a manager choose the leader. Their followers must stay free to take over. */
  get #isManaged(): boolean {
    const { snapshot } = this.#found;
    const { data, facts, profile } = snapshot;
    const hasManager = allMembers(snapshot).some(({ name }) => canSwitchOver(name, snapshot));
    return data?.verdicts === true || hasManager || electsLeader(facts.set, profile?.name);
  }

  #exec(command: readonly string[], timeoutMs?: number): Promise<string> {
    return this.#database.exec(this.#found, this.#member, command, timeoutMs);
  }

  /** Files that cannot be read prove no start, and refute no loss. */
  #inspect(copies: DataCopies, path: string): Promise<LoadedData> {
    return copies.inspect((command) => this.#exec(command), path).catch(() => UNREADABLE);
  }

  /** Call it once the member is saved. The copy is named after its pod, so that of an earlier restart is never replaced. */
  async keep(podUid: string): Promise<DataCopy | undefined> {
    const [path, source] = (await this.#exec(this.#copies!.keep(`${PREFIX}${podUid.slice(0, 8)}`))).split('\n');
    return path?.includes(PREFIX) && source ? { path, source, items: this.identity?.items ?? 0 } : undefined;
  }

  /** Holds the followers for this long, or with 0 releases them. Returns the failures. */
  async holdFollowers(seconds: number | 'always'): Promise<readonly string[]> {
    if (this.#copies === undefined || this.#isManaged) return [];
    const command = this.#copies.holdFollower(seconds);
    const { members = [] } = this.#found.snapshot.data ?? {};
    const failures = members
      .filter(({ name, role }) => name !== this.#member && role === 'follower')
      .map(({ name }) =>
        this.#database.exec(this.#found, name, command).then(
          () => [],
          ({ message }: Error) => [`${name}: ${shortened(message)}`],
        ),
      );
    return (await Promise.all(failures)).flat();
  }

  /** Whether the member has started with the data of the copy. A user who accepts a loss may want other data. */
  async judge(copy: DataCopy, isWatched: boolean, mayEvict: boolean): Promise<StartVerdict> {
    const verdict = await this.#compare(copy, isWatched);
    if (verdict === 'same' || verdict === 'unproved') return verdict;
    const isAccepted = this.#found.snapshot.spec.allowDataLoss || (verdict === 'evicted' && mayEvict);
    return isAccepted ? 'unproved' : 'other';
  }

  async #compare(copy: DataCopy, isWatched: boolean): Promise<StartVerdict | 'evicted'> {
    const { snapshot } = this.#found;
    if (this.#copies === undefined || this.identity === undefined) return 'unproved';
    const isLossRecorded = whyDataLost(snapshot.data!) !== null;
    if (this.#report?.role === 'follower') {
      // It has its leader's data, whatever it has loaded. That leader is checked against the history.
      if (governedMembers(snapshot).some(({ name }) => leadersOf(snapshot).includes(name)))
        return isLossRecorded ? 'unproved' : 'same';
      return isWatched && !this.#isManaged ? 'other' : 'unproved';
    }
    const { source, files } = await this.#inspect(this.#copies, copy.path);
    return judgeStart(copy, { isLossRecorded, source, files, items: this.identity.items, isWatched });
  }

  /** Whether the member seems to have lost data only because clients have removed it since a complete start. */
  async isEmptiedByClients({ path, source }: DataCopy): Promise<boolean> {
    const { history = [] } = this.#found.snapshot.data ?? {};
    const seemsLost = history.some(({ member, lost }) => member === this.#member && lost !== undefined);
    if (this.#copies === undefined || this.#report?.role !== 'leader' || !seemsLost) return false;
    const loaded = await this.#inspect(this.#copies, path);
    return loaded.source === source && loaded.hasRemovalsByClients;
  }

  /** Restarts the member's container on the copy. It may also fail because the container has ended with its server. */
  putBack({ path }: DataCopy): Promise<unknown> {
    return this.#exec(this.#copies!.putBack(path), PUT_BACK_MS);
  }

  /** Prepares the member's files for a restart with its former pod template. */
  returnFiles({ path, source }: DataCopy): Promise<unknown> {
    return this.#exec(this.#copies!.returnFiles(path, source), PUT_BACK_MS);
  }

  /** Deletes the copy if the member has its data, or is the server that it was made from. Returns whether it did. */
  async discardIfProved(copy: DataCopy, { wasStopped }: { readonly wasStopped: boolean }): Promise<boolean> {
    const isOwn = posix.basename(copy.path).startsWith(PREFIX);
    const isIntact = this.identity !== undefined && whyDataLost(this.#found.snapshot.data!) === null;
    const isProved = wasStopped ? (await this.#compare(copy, false)) === 'same' : isIntact;
    if (!isOwn || !isProved) return false;
    // Writes that were set aside exist nowhere else.
    const command = ['sh', '-c', '[ ! -e "$2/replaced" ] && rm -rf "$2"', 'sh', 'delete-copy', copy.path];
    return this.#exec(command).then(
      () => true,
      () => false,
    );
  }
}
