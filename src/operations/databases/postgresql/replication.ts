// Derives a PostgreSQL member's replication state, writability and hazards from the output of observe.sql.
import { type Commit, type Link, soleCopiesOf, unless, type Writes } from '../../base/member-facts.ts';
import { reasons } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import type { Peer, Report, Responses } from '../driver.ts';
import { type ServiceRow, serviceOf } from './service.ts';

/** A row of pg_stat_replication. A user without pg_monitor sees only the name. */
export interface Sender {
  readonly application_name: string;
  readonly client_addr: string | null;
  readonly state: string | null;
  readonly logical?: boolean;
}

export interface Row extends ServiceRow {
  readonly role: 'leader' | 'follower';
  /** Null unless the WAL receiver is connected. A user without pg_monitor sees none of its fields. */
  readonly receiver: {
    readonly status: string | null;
    readonly host: string | null;
    readonly name: string | null;
  } | null;
  readonly directory: string | null;
  readonly configured: boolean | null;
  readonly paused: boolean;
  readonly delayed: boolean | null;
  readonly senders: readonly Sender[];
  readonly standbyNames: string;
  /** Whether some sessions commit synchronously. */
  readonly waits: boolean;
  readonly waitsForApply: boolean;
  readonly badSetting: string | null;
  readonly missingLibrary?: string | null;
  /** The settings that a standby needs at least as high as its primary, with their values now and after a restart. */
  readonly limits?: Readonly<Record<string, readonly [now: number, next: number]>> | null;
  /** A role with which a standby is connected, but could not connect again. */
  readonly lapsedRole?: string | null;
  readonly fsync: boolean;
  /** The WAL segment that the archiver fails on. */
  readonly unarchived: string | null;
  readonly databases: readonly { readonly name: string; readonly age: number; readonly readOnly: boolean }[];
  readonly slots: readonly {
    readonly name: string;
    readonly active: boolean;
    readonly bytes: number;
    readonly unique: boolean;
  }[];
}

const why = reasons({
  PostgresReadOnly: (p: { databases: readonly string[] }) =>
    `default_transaction_read_only is on for database ${listed(p.databases)}`,
  PostgresFsyncOff: (p: { member: string }) => `fsync is off on ${p.member}, so a power loss can corrupt its data`,
  PostgresArchiveFailing: (p: { member: string; segment: string }) =>
    `${p.member} cannot archive WAL segment ${p.segment}, so its WAL grows and the archive falls behind; see pg_stat_archiver`,
  PostgresBadSetting: (p: { member: string; place: string }) =>
    `${p.member} would not start again in its role, because of an error in ${p.place}`,
  PostgresLibraryMissing: (p: { member: string; library: string }) =>
    `${p.member} would not start again with this image, which lacks ${p.library} of shared_preload_libraries`,
  PostgresStandbyLimit: (p: { standby: string; setting: string; value: number }) =>
    `a restart would raise ${p.setting} to ${p.value}, which stops the replay on ${p.standby}. Raise it on the standbys, and restart them first`,
  PostgresRoleLapsed: (p: { member: string; role: string }) =>
    `the replication role ${p.role} has expired or may not log in, so the standbys of ${p.member} could not connect again`,
  PostgresWraparound: (p: { database: string }) => `database ${p.database} has run out of transaction IDs; vacuum it`,
});

/**
 * The transaction ID age at which PostgreSQL stops assigning new IDs, which is 3 million transactions before the
 * wraparound.
 */
const MAX_AGE = 2 ** 31 - 3_000_001;

export const PAUSED =
  'WAL replay is paused; resume it with pg_wal_replay_resume(), unless its log asks for higher settings';

export const isRow = (answer: unknown): answer is Row =>
  Array.isArray((answer as Partial<Row> | null | undefined)?.slots);

/** A server, reduced to its replication connections. */
export interface Server {
  readonly peer: Peer;
  readonly senders: readonly Sender[];
  /** Present while the server may be connected to an upstream. */
  readonly receiver: { readonly name: string | null } | null;
}

/**
 * Finds the server that each standby follows, by looking for the standby in every server's pg_stat_replication. The
 * standby's own primary_conninfo does not help, because it may name a Service.
 *
 * Rows are matched by address and by application name. Neither is fully reliable: a proxy hides the address, and
 * several standbys can have the same name. The most reliable tests therefore come first.
 */
export function sendersOf(
  servers: readonly Server[],
): ReadonlyMap<string, { readonly upstream: string; readonly sender: Sender }> {
  const free = servers.flatMap(({ peer, senders }) =>
    senders
      .filter(({ state, logical }) => state !== 'backup' && !logical)
      .map((sender) => ({ upstream: peer.name, sender })),
  );
  const pairs = new Map<string, (typeof free)[number]>();
  const tests: readonly ((sender: Sender, standby: Server) => boolean)[] = [
    ({ client_addr, application_name }, { peer, receiver }) =>
      client_addr === peer.pod.status?.podIP && application_name === receiver?.name,
    ({ application_name }, { peer }) => application_name === peer.name,
    ({ client_addr }, { peer }) => client_addr === peer.pod.status?.podIP,
    ({ application_name }, { receiver }) => application_name === (receiver?.name ?? application_name),
  ];
  for (const matches of tests)
    for (const standby of servers.filter(({ peer, receiver }) => receiver !== null && !pairs.has(peer.name))) {
      const index = free.findIndex(
        ({ upstream, sender }) => upstream !== standby.peer.name && matches(sender, standby),
      );
      if (index >= 0) pairs.set(standby.peer.name, free.splice(index, 1)[0]!);
    }
  return pairs;
}

/** Reads synchronous_standby_names: either `[FIRST|ANY] n (a, b)`, which requires n standbys, or `a, b`, which requires one. */
export function parseStandbyNames(standbyNames: string): { readonly needed: number; readonly names: string[] } {
  const [, count = '1', list = standbyNames] = /^\s*(?:first|any)?\s*(\d+)\s*\((.*)\)\s*$/is.exec(standbyNames) ?? [];
  const names = [...list.toLowerCase().matchAll(/"((?:[^"]|"")*)"|[^\s,]+/g)].map(
    ([word, quoted]) => quoted?.replaceAll('""', '"') ?? word,
  );
  return { needed: names.length === 0 ? 0 : Number(count), names };
}

/** Determines which standbys can acknowledge a commit, and how many must do so. */
export function commitOf(standbyNames: string, senders: readonly Sender[], servers: readonly Server[]): Commit {
  const { needed, names } = parseStandbyNames(standbyNames);
  const pods = new Map([...sendersOf(servers)].map(([pod, { sender }]) => [sender, pod]));
  const by = senders
    .filter(({ state }) => state === null || state === 'streaming')
    .filter(({ application_name }) => names.includes('*') || names.includes(application_name.toLowerCase()))
    .map((sender) => pods.get(sender) ?? `standby ${sender.application_name}`);
  return { needed, by, setting: 'synchronous_standby_names' };
}

export function writesOf({ databases }: Row): Writes {
  const exhausted = databases.find(({ age }) => age >= MAX_AGE);
  if (exhausted !== undefined) return { refusal: why.PostgresWraparound({ database: exhausted.name }) };
  const readOnly = databases.filter((each) => each.readOnly).map(({ name }) => name);
  if (readOnly.length === 0) return { refusal: null };
  const partial = databases.some((each) => !each.readOnly && each.name !== 'postgres');
  return { refusal: why.PostgresReadOnly({ databases: readOnly.slice(0, 10) }), partial };
}

/** The conditions that endanger a member's storage or its next start. */
export const hazardsOf = (
  member: string,
  { slots, fsync, unarchived: segment, badSetting: place, lapsedRole: role, missingLibrary: library }: Row,
): Report => ({
  ...(role && { mayStop: unless(why.PostgresRoleLapsed({ member, role })) }),
  ...(place && { mayStop: unless(why.PostgresBadSetting({ member, place })) }),
  ...(library && { restartHarm: why.PostgresLibraryMissing({ member, library }) }),
  ...(slots.length === 0 && { standalone: true }),
  retained: slots.map(({ name, bytes, active }) => ({ name, bytes, active })),
  notices: [
    ...(place ? [{ severity: 'warning', why: why.PostgresBadSetting({ member, place }) } as const] : []),
    // It does not hold the member, because the rollout may bring an image that has the library.
    ...(library ? [{ severity: 'warning', why: why.PostgresLibraryMissing({ member, library }) } as const] : []),
    ...(role ? [{ severity: 'warning', why: why.PostgresRoleLapsed({ member, role }) } as const] : []),
    ...(segment ? [{ severity: 'warning', why: why.PostgresArchiveFailing({ member, segment }) } as const] : []),
    ...(fsync === false ? [{ severity: 'risk', why: why.PostgresFsyncOff({ member }) } as const] : []),
  ],
});

/**
 * With `remote_apply`, a commit waits until standbys have replayed it. A standby whose replay is paused or delayed
 * (`stalled`) cannot do that in time, so this function removes it from `commit.by`.
 */
export const withoutStalled = (commit: Commit, row: Row | undefined, stalled: readonly Responses[]): Commit =>
  row?.waitsForApply
    ? {
        ...commit,
        setting: `${commit.setting} with remote_apply`,
        ...(stalled.length > 0 && { stalled: stalled.map(({ peer }) => peer.name) }),
        by: commit.by.filter((name) => !stalled.some(({ peer }) => peer.name === name)),
      }
    : commit;

const isStreaming = ({ receiver }: Row): boolean =>
  receiver !== null && (receiver.status ?? 'streaming') === 'streaming';

function linkOf(row: Row, upstream: string | null): Link {
  const { receiver, configured, paused, delayed } = row;
  const receiving = isStreaming(row);
  const down =
    configured === false ? 'primary_conninfo is empty' : 'its WAL receiver is not streaming; its log has the reason';
  return {
    ...{ receiving, applying: !paused, upstream },
    ...(receiver?.host && { source: receiver.host }),
    ...(paused && !receiving && { paused }),
    ...(delayed === true && { delayed }),
    ...((!receiving || paused) && { detail: receiving ? PAUSED : down }),
  };
}

/** Holds a primary whose restart would raise a limit above a standby's. */
function limitsOf({ limits }: Row, all: readonly Responses[]): Report {
  for (const [setting, [now, value]] of Object.entries(limits ?? {})) {
    const lower = all.find(
      ({ answers: [its] }) => isRow(its) && its.role === 'follower' && (its.limits?.[setting]?.[0] ?? value) < value,
    );
    if (value > now && lower !== undefined)
      return { mayStop: unless(why.PostgresStandbyLimit({ standby: lower.peer.name, setting, value })) };
  }
  return {};
}

export function derive({ peer, answers: [row] }: Responses, all: readonly Responses[]): Report {
  if (!isRow(row)) return {};
  const servers = all.flatMap(({ peer: each, answers: [its] }) =>
    isRow(its) ? [{ peer: each, senders: its.senders, receiver: isStreaming(its) ? its.receiver : null }] : [],
  );
  if (row.role === 'leader') {
    const commit = commitOf(row.waits ? row.standbyNames : '', row.senders, servers);
    const stalled = all.filter(({ answers: [its] }) => isRow(its) && (its.paused || its.delayed));
    return {
      ...limitsOf(row, all),
      ...hazardsOf(peer.name, row),
      service: serviceOf(row),
      writes: writesOf(row),
      commit: withoutStalled(commit, row, stalled),
    };
  }
  return {
    ...hazardsOf(peer.name, row),
    service: serviceOf(row),
    link: linkOf(row, sendersOf(servers).get(peer.name)?.upstream ?? null),
    soleCopies: soleCopiesOf(
      row.slots.filter(({ unique }) => unique).map(({ name }) => `logical replication slot ${name}`),
    ),
  };
}
