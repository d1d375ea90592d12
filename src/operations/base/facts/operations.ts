// The restores and changes that are at work in a namespace, or were interrupted there. Each has a journal, a ConfigMap.

import type { KubeObject } from '../../../schema/object.ts';
import type { JournalKind } from '../stored/journals.ts';
import { decodeJournal, hasRecord } from '../stored/journals.ts';
import type { World } from '../world.ts';

/**
 * An operation counts as dead if its journal has not changed for this long. A process that takes the journal over
 * measures this time on its own clock.
 */
export const SILENCE_MS = 12_000;

/** Marks a StatefulSet whose pods `recreate` has not finished updating. It outlasts the journal of a failed run. */
export const RECREATING_ANNOTATION = 'perdure.dev/recreating';

export const isAlive = (
  journal: { readonly holder: string | undefined; readonly updatedAt: number },
  now: number,
): boolean => Boolean(journal.holder) && now - journal.updatedAt <= SILENCE_MS;

const JOURNAL = /^perdure-(change|restore|rotation)-(.+)$/;
/** A command line of words that `shellQuote` has quoted. Other users may write a journal, so nothing else is suggested. */
const COMMAND = /^perdure(?: (?:[\w@%+=:,./-]|'[^'\p{Cc}]*'|\\')+)+$/u;

export interface Operation {
  readonly kind: 'change' | 'restore';
  readonly workload: string;
  /** The name of the ConfigMap. */
  readonly journal: string;
  /** The command that finishes or undoes it. An earlier release's restore records none. */
  readonly command: string | undefined;
  /** The backup that a restore loads. */
  readonly backup: string | undefined;
  readonly isRunning: boolean;
  /** It may have stopped members, or exchanged their volumes. */
  readonly isDisruptive: boolean;
  /** The copy of a leader's data that it has kept for a restart. */
  readonly copy: { readonly member: string; readonly path: string } | undefined;
}

/** The fields of either kind of journal that are read here. Other users may write a journal, so any may be missing. */
interface Recorded {
  readonly command?: unknown;
  readonly path?: unknown;
  readonly phase?: unknown;
  readonly swap?: unknown;
  readonly replaced?: unknown;
  readonly replacement?: { readonly leader?: unknown; readonly successor?: { readonly member?: unknown } };
  readonly recreation?: unknown;
  readonly disruption?: { readonly member?: unknown; readonly copy?: { readonly path?: unknown } };
}

function recordIn(kind: JournalKind, journal: KubeObject): Recorded {
  const decoded = decodeJournal<Recorded>(kind, journal);
  return decoded.status === 'read' ? decoded.record : {};
}

function isDisruptive(record: Recorded): boolean {
  const { phase = 'preparing', swap, replaced, replacement, recreation, disruption } = record;
  return phase !== 'preparing' || [swap, replaced, replacement, recreation, disruption].some(Boolean);
}

function operationIn(object: KubeObject, now: number): Operation | undefined {
  const [journal = '', operation, workload = ''] = JOURNAL.exec(object.metadata.name ?? '') ?? [];
  if (object.kind !== 'ConfigMap' || operation === undefined || !hasRecord(object)) return undefined;
  const record = recordIn(operation as JournalKind, object);
  const { command, path } = record;
  const { member, copy } = record.disruption ?? {};
  return {
    kind: operation === 'restore' ? 'restore' : 'change',
    workload,
    journal,
    command: typeof command === 'string' && COMMAND.test(command) ? command : undefined,
    backup: typeof path === 'string' && path !== '' ? path : undefined,
    copy: typeof member === 'string' && typeof copy?.path === 'string' ? { member, path: copy.path } : undefined,
    isRunning: isAtWork(object, now),
    isDisruptive: isDisruptive(record),
  };
}

/** Whether a journal's operation is running. */
export function isAtWork({ data }: KubeObject, now: number): boolean {
  const { holder, updatedAt } = (data ?? {}) as Readonly<Record<string, string>>;
  return isAlive({ holder, updatedAt: Number(updatedAt) }, now);
}

/** The member that a journal's change is stopping. Undefined if that change is not running. */
export function memberStoppedBy(journal: KubeObject, now: number): unknown {
  return isAtWork(journal, now) ? recordIn('change', journal).disruption?.member : undefined;
}

/** The leader and the successor of the promotion that a journal records. */
export function membersPromotedBy(journal: KubeObject): readonly unknown[] {
  const { leader, successor } = recordIn('change', journal).replacement ?? {};
  return [leader, successor?.member];
}

/** An unfinished rotation is left out while a change, which may be that rotation, has the workload's lock. */
export function operationsIn(namespace: string | undefined, { observed, now }: World): readonly Operation[] {
  const objects = observed.written ? [] : (observed.beside ?? []);
  const all = objects.flatMap((each) => (each.metadata.namespace === namespace ? (operationIn(each, now) ?? []) : []));
  const isLocked = ({ workload }: Operation): boolean =>
    all.some(({ journal }) => journal === `perdure-change-${workload}`);
  return all.filter((each) => !each.journal.startsWith('perdure-rotation-') || !isLocked(each));
}

/** The operations on the StatefulSet that a claim's name points to. That StatefulSet need not exist now. */
export const operationsOnClaim = ({ metadata }: Pick<KubeObject, 'metadata'>, world: World): readonly Operation[] =>
  operationsIn(metadata.namespace, world).filter(({ workload }) =>
    metadata.name?.replace(/-\d+$/, '').endsWith(`-${workload}`),
  );

/** Whether the journals were read. If not, an unused claim may belong to an operation that has not finished. */
export const seesOperations = ({ observed }: World): boolean => observed.unseen.journals === undefined;
