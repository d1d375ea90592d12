// A driver is the code of a built-in profile whose queries or actions need logic. DataProfile objects are compiled to
// the same interface.
import type { ActionName, Connection } from '../base/data-policy.ts';
import { type Unknown, unknown } from '../base/fact.ts';
import type { MemberFacts, SafetyFact, SafetyValues } from '../base/member-facts.ts';
import type { Container, Pod } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import type { Service } from './service.ts';

/** A member whose pod is running. */
export interface Peer {
  readonly name: string;
  readonly pod: Pod;
  /** The database's container. */
  readonly container: Container;
  readonly ready: boolean;
  /** A scale-down will remove this member, now or after other members. No data may be moved to it. */
  readonly leaving: boolean;
  /** A rollout will restart this member. */
  readonly outdated: boolean;
}

export interface ExecOptions {
  /** Sent to standard input. */
  readonly input?: string;
  /** Default: the connection's timeout for a query, and at least 30 s for an action. */
  readonly timeoutMs?: number;
  /** Default: 1 MiB. */
  readonly maxBytes?: number;
  /** Runs the command as it is, without the `PERDURE_` variables, for images that have no shell. */
  readonly bare?: boolean;
}

/** Access to the members of one database, for one observation or one step of an action. */
export interface Session {
  /** The running members of all the database's StatefulSets, in ordinal order within each set. */
  readonly members: readonly Peer[];
  /** The names of members that should exist but have no running pod. */
  readonly absent: readonly string[];
  /** The policy's overrides. The driver discovers whatever they leave out. */
  readonly connection: Connection;
  /** The credentials from `connection.secret`. Use them only on the standard input of a `bare` command. */
  readonly credentials: { readonly username?: string; readonly password?: string };
  /** The lag that counts as caught up, in the profile's unit. */
  readonly maxLag: number;
  /**
   * Runs a command in the database's container and returns its output. If the command fails, rejects with the end of
   * its standard error. The command gets the `connection` overrides as environment variables:
   * - PERDURE_PORT and PERDURE_USERNAME
   * - PERDURE_PASSWORD, PERDURE_PASSWORD_FILE or PERDURE_PASSWORD_VARIABLE
   * - PERDURE_TLS (true or false) and PERDURE_TLS_INSECURE (true)
   * - PERDURE_TLS_CA, PERDURE_TLS_CERT and PERDURE_TLS_KEY
   */
  exec(member: Peer, command: readonly string[], options?: ExecOptions): Promise<string>;
  /** A GET or POST through `pods/proxy`, which cannot carry credentials. The response must be JSON. */
  http(member: Peer, port: number, path: string, post?: object): Promise<unknown>;
  /** Waits briefly for replication to catch up. */
  pause(): Promise<void>;
}

/** A member's safety facts. Null means that a fact does not apply: for example, an arbiter has no identity. */
type SafetyReport = { readonly [Name in SafetyFact]?: SafetyValues[Name] | Unknown | null };

/** What is known about one member. An omitted fact is unknown. */
export interface Report extends Partial<Omit<MemberFacts, 'name' | 'at' | SafetyFact>>, SafetyReport {
  /** Replaces the profile's unit, if that depends on the database's settings. */
  readonly unit?: string;
  readonly service?: Service | undefined;
}

/**
 * The safety facts for a running server that is not a member of its database cluster. Such a server may be restarted,
 * but it is unknown whether its volume holds the only copy of some data.
 */
export const outside = (why: string): Report => ({ identity: null, writes: null, soleCopies: unknown(why) });

/** The subject of an action. Everything here is stored in the policy's status, so it survives a restart of the operator. */
export interface Task {
  /** The pod's name. The pod might be down, and for `afterLeave` it is gone. The name is empty for `afterRollout`. */
  readonly member: string;
  /** The member's ID in the database, as reported before the first step. */
  readonly id?: string;
  /**
   * The `state` that the previous step returned. It is also passed from `beforeStop` to `afterStart`, and from `drain`
   * to `cancelDrain` or `afterLeave`.
   */
  readonly state?: string;
}

/** The result of one step. A step that rejects is tried again, and its error is shown. */
export interface Step {
  /** The database reports the wanted state. Having sent a request is not enough. */
  readonly done: boolean;
  /** What is still to do or, with `blocked`, why it cannot be done. */
  readonly why?: Reason;
  /**
   * The action cannot advance until a person or the database changes something. The policy is then Held, and keeps
   * trying.
   */
  readonly blocked?: boolean;
  /** How many partitions, shards or slots are left. */
  readonly remaining?: number;
  /**
   * State that is stored before the next step. It may have at most 4 KiB, and must never contain a credential. To make
   * a change undoable, return the database's original values here first, and change the database only in a later step.
   */
  readonly state?: string;
}

/**
 * Performs one step of an action: reads the database's state, makes some progress, and returns within about a minute.
 * The function is called until it reports `done`, and may be called again after that, so it must be idempotent. An
 * action that undoes another, such as `cancelDrain`, must succeed even if there is nothing to undo.
 */
export type Action = (session: Session, task: Task) => Promise<Step>;

export interface Driver {
  /**
   * Returns the members' reports, keyed by pod name. It changes nothing. If it rejects, the state of every member is
   * unknown.
   */
  observe(session: Session): Promise<Readonly<Record<string, Report>>>;
  readonly actions?: Readonly<Partial<Record<ActionName, Action>>>;
}

/** A member's responses to the queries of a profile, in their order; an Error for a query that failed. */
export interface Responses {
  readonly peer: Peer;
  readonly answers: readonly unknown[];
}

/** Whether a host name or address is that of a member's pod. A Service's name or address does not count. */
export const isHostOf = (host: string, { name, pod }: Peer): boolean =>
  host.split('.')[0] === name || host === pod.status?.podIP;

/** Asks one member after another until one responds: Ready members first, and leaving ones last. */
export async function askAny<T>(members: readonly Peer[], ask: (member: Peer) => Promise<T>): Promise<T> {
  const rank = ({ ready, leaving }: Peer): number => (ready ? 0 : 2) + (leaving ? 1 : 0);
  let first: unknown;
  for (const member of members.toSorted((a, b) => rank(a) - rank(b))) {
    try {
      return await ask(member);
    } catch (error) {
      first ??= error;
    }
  }
  throw first ?? new Error('no member is running');
}

/** Asks all members at once. A member that fails is reported with its error. */
export async function askEach(
  members: readonly Peer[],
  ask: (member: Peer) => Promise<Report>,
): Promise<Record<string, Report>> {
  const report = (member: Peer): Promise<Report> => ask(member).catch((error: Error) => ({ silent: error.message }));
  return Object.fromEntries(await Promise.all(members.map(async (each) => [each.name, await report(each)] as const)));
}
