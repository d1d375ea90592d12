// How a journal is stored. custody/record.ts and changes/change-record.ts describe the present format.

import type { KubeObject } from '../../../schema/object.ts';
import { type Decoded, decodeRecord, encodeRecord, type Fields, type RecordFormat } from './format.ts';
import { upgradeSet1 } from './volume-sets.ts';

/** The label of every journal. */
export const JOURNAL_LABEL = 'perdure.dev/journal';

/** A rotation has its record in a Secret, and a notice in a ConfigMap. Neither is a lock. */
/** The ConfigMap that shows an unfinished rotation. */
export const rotationNoticeName = (workload: string): string => `perdure-rotation-${workload}`;

export type JournalKind = 'restore' | 'backup' | 'change' | 'rotation';

interface Restore1 extends Fields {
  readonly reached?: 'loaded' | 'started';
  readonly swap?: Fields & { readonly isUndoing?: boolean };
}

function restoreMode({ id, test, swap, replaced, safetyCopy }: Restore1): string {
  if (id === '') return 'lock';
  if (test) return 'test';
  if (swap !== undefined) return 'swap';
  return (replaced ?? safetyCopy) === undefined ? 'create' : 'overwrite';
}

function upgradeRestore1(record: Restore1): Fields {
  const { reached, test: _, ...rest } = record;
  const { isUndoing, ...swap } = record.swap ?? {};
  const phase = isUndoing
    ? 'undoing'
    : { none: 'preparing', loaded: 'prepared', started: 'committed' }[reached ?? 'none'];
  return { ...rest, mode: restoreMode(record), phase, swap: record.swap && swap };
}

interface Change1 extends Fields {
  readonly isRotated?: boolean;
  readonly swap?: { readonly outgoing?: Fields; readonly incoming?: Fields; readonly isReversed?: boolean };
  readonly cutOver?: Fields & { readonly isCommitted?: boolean };
}

function replacementIn({ swap, cutOver, isRotated }: Change1): Fields | undefined {
  if (swap) {
    const sets = { outgoing: upgradeSet1(swap.outgoing ?? {}), incoming: upgradeSet1(swap.incoming ?? {}) };
    return { kind: 'member-swap', phase: swap.isReversed ? 'undoing' : 'prepared', swap: sets };
  }
  if (cutOver) {
    const { id, isCommitted, identity, changedId, copied } = cutOver;
    const phase = isCommitted ? 'committed' : copied ? 'prepared' : 'preparing';
    const copy = phase === 'preparing' ? undefined : { identity, changedId, source: copied };
    return { kind: 'cut-over', phase, id, copy };
  }
  return isRotated ? { kind: 'password', phase: 'committed' } : undefined;
}

function upgradeChange1(record: Change1): Fields {
  const { command, token, startedAt, created, standing, disruption } = record;
  const { formerLeader, login, focus, former, managedFields, backup } = record;
  const [, operation] = /^perdure (?:volumes )?(\w+)/.exec(String(command)) ?? [];
  return {
    command,
    token,
    startedAt,
    created,
    details: { operation, formerLeader, login, focus, former, managedFields, backup },
    memory: record.memory ?? {},
    standing,
    keptVolumes: record.keptVolumes ?? [],
    disruption,
    recreation: record.replacing,
    replacement: replacementIn(record),
  };
}

const unchanged = (record: Fields): Fields => record;

const FORMATS: Readonly<Record<JournalKind, RecordFormat>> = {
  restore: { upgrades: [upgradeRestore1] },
  change: { upgrades: [upgradeChange1] },
  backup: { upgrades: [unchanged] },
  rotation: { upgrades: [unchanged] },
};

/**
 * The key of the ConfigMap that has the record. Format 1 was under `state`, and its releases do not check a record's
 * format. They refuse a journal that lacks that key.
 */
export const encodeJournal = (kind: JournalKind, record: object): { readonly record: string } => ({
  record: encodeRecord(FORMATS[kind], record),
});

const textIn = ({ data }: KubeObject): string | undefined => data?.record ?? data?.state;

export const hasRecord = (journal: KubeObject): boolean => textIn(journal) !== undefined;

export const decodeJournal = <T>(kind: JournalKind, journal: KubeObject): Decoded<T> =>
  decodeRecord(FORMATS[kind], textIn(journal));
