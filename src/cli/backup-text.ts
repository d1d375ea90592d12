import { existsSync } from 'node:fs';
import { bytesText } from '../base/bytes.ts';
import { type Consistency, scopeOf, storedBytes } from '../operations/backup/format.ts';
import { RETENTION_REASONS } from '../operations/backup/retention/messages.ts';
import { counted, shellQuote } from '../operations/base/text.ts';
import type {
  BackupHistory,
  BackupResult,
  Check,
  ListedBackup,
  Omission,
  RestorePlan,
  RestoreResult,
  RetentionPlan,
} from '../operations/index.ts';

const MAX_OMISSIONS = 20;

export function table(rows: readonly (readonly string[])[]): readonly string[] {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => row[column]!.length)));
  return rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column]!))
      .join('  ')
      .trimEnd(),
  );
}

function omissionLines(heading: string, omissions: readonly Omission[]): readonly string[] {
  if (omissions.length === 0) return [];
  const more = omissions.length - MAX_OMISSIONS;
  return [
    heading,
    ...omissions.slice(0, MAX_OMISSIONS).map(({ name, reason }) => `  ${name}: ${reason}`),
    ...(more > 0 ? [`  and ${more} more: see -o json`] : []),
  ];
}

const CONSISTENCY: Readonly<Record<Consistency, string>> = {
  'application-consistent': "application-consistent: by the database's own backup, or by hooks",
  'crash-consistent': 'crash-consistent: each claim is as after a power failure, or as its last pod left it',
  live: 'a live copy: files were read while they could change. For a consistent one, add hooks or a VolumeSnapshotClass',
};

function consistencyOf({ status: { consistency, guarantee, volumes = [] } }: BackupResult): readonly string[] {
  if (consistency === undefined) return [];
  const isOfDatabase = consistency === 'live' && !volumes.some((each) => each.consistency === 'live');
  return [
    `It is ${isOfDatabase ? 'a live copy: some data was read while it could change' : CONSISTENCY[consistency]}.`,
    ...(guarantee === undefined ? [] : [guarantee]),
  ];
}

function sourceOf({ spec, status: { volumes = [], parts, files } }: BackupResult): string {
  if (parts !== undefined) return counted(parts.length, 'workload');
  return [files ? spec.statefulSet : spec.member, volumes.length > 0 && counted(volumes.length, 'claim')]
    .filter(Boolean)
    .join(' and ');
}

export function backupLines(result: BackupResult): readonly string[] {
  const { path, status, existed, deleted = [], left = [], unreplaced = [], deletedLogPieces = 0 } = result;
  const { holdsUntil, inventory, contents } = status;
  const what = inventory === undefined ? 'the log' : scopeOf(result);
  const when = status.consistency === 'live' ? `as read after ${holdsUntil}` : `until ${holdsUntil}`;
  const summary = `${path}: ${storedBytes(result)} bytes from ${sourceOf(result)}, ${what} ${when}`;
  if (inventory === undefined) return [summary];
  const { objectCount, total, objects = [] } = contents ?? {};
  const rows = objects.length > 0 && objects.every(({ count }) => count === null) ? '' : ` with ${total} rows or keys`;
  return [
    summary,
    ...(existed ? ['It was in the store already, so no other was taken.'] : []),
    ...consistencyOf(result),
    ...(objectCount === undefined ? [] : [`Counted for the restore check: ${counted(objectCount, 'object')}${rows}.`]),
    ...omissionLines('Not saved:', inventory.notSaved),
    `Not restored yet. To test it: perdure restore ${shellQuote(path)} --test${result.spec.encryption === undefined ? '' : ' --key-file FILE'}`,
    ...(result.retention?.accepted ?? []).map((name) => `accepted the change after ${name}`),
    ...deleted.map((each) => `deleted ${each}`),
    ...(deletedLogPieces > 0
      ? [`deleted ${counted(deletedLogPieces, 'log piece')} from before the remaining backups`]
      : []),
    ...[
      ...(result.locked ?? []),
      ...(result.lockedLogPieces ? [counted(result.lockedLogPieces, 'log piece')] : []),
    ].map((each) => `kept ${each}: outdated, but the store does not allow its deletion yet`),
    ...unreplaced.map((each) => `kept ${each}: ${RETENTION_REASONS.Changed}`),
    ...left.map((each) => `left ${each}: ${RETENTION_REASONS.ForeignFiles}`),
  ];
}

export const retentionLines = ({ backups, logPieces, leftovers }: RetentionPlan): readonly string[] => [
  'Dry run. After a new backup with the same data as the latest one, retention would:',
  ...table([
    ['  keep', 'the new backup', ''],
    ...backups.map(({ name, reason, change }) => [
      reason === 'Outdated' ? '  delete' : '  keep',
      name,
      change?.message ?? RETENTION_REASONS[reason],
    ]),
    ...leftovers.map((name) => ['  delete', name, 'it belongs to no remaining backup']),
    ...(logPieces.length > 0
      ? [['  delete', counted(logPieces.length, 'log piece'), 'not needed by a remaining backup']]
      : []),
  ]),
];

export function listLines(store: string, backups: readonly ListedBackup[]): readonly string[] {
  const isMissing = !/^\w{2,}:/.test(store) && !existsSync(store);
  if (backups.length === 0) return [`No backups in ${store}${isMissing ? ', which does not exist on this host' : ''}.`];
  const rows = table([
    ['NAME', 'NAMESPACE', 'PROFILE', 'SIZE', 'STATE', 'NOT SAVED', 'LOG UNTIL', 'CONSISTENCY'],
    ...backups.map((backup) => {
      const { metadata, spec, status, shrunkSince, logUntil = '', logBrokenAt } = backup;
      const state = shrunkSince ? `${backup.state} (shrunk)` : backup.state;
      const log = logBrokenAt ? `${logUntil} (then broken)`.trim() : logUntil;
      return [
        ...[metadata.name, metadata.namespace, spec.method ?? spec.profile, bytesText(storedBytes(backup)), state],
        ...[String(status.inventory?.notSaved.length ?? 'unknown'), log, status.consistency ?? ''],
      ];
    }),
  ]);
  const hasLog = backups.some(({ logUntil }) => logUntil !== undefined);
  const warnings = [...new Set(backups.flatMap(({ shrunkSince }) => shrunkSince ?? []))].map(
    (name) =>
      `Warning: the data shrank by more than half after ${name}. If that was a loss, restore that backup${hasLog ? ' with --at and the last recoverable time before the loss' : ''}.`,
  );
  return [...rows, ...warnings];
}

const GAPS: Readonly<Record<BackupHistory['gaps'][number]['reason'], string>> = {
  NotShipped: 'the log was not shipped',
  Missing: 'a part of the log was not shipped, or is missing',
  Damaged: 'a piece of the log is damaged or cannot be read',
  Unread: 'unknown, because the log was not read',
  Unreplayable: 'the log has something that a replay would not reproduce',
  TestFailed: 'the log failed its test',
  Failover: 'a failover discarded writes',
  OtherKey: 'the log has another key than its backup',
};

/** A history is shown if it has a log or a note, or if its ID is needed to tell it from a namesake. */
export function historyLines(histories: readonly BackupHistory[]): readonly string[] {
  const names = histories.map(({ source }) => `${source.namespace}/${source.name}`);
  return histories.flatMap(({ id, owners, backups, windows, gaps, verifiedLog, replacedAt, keys = [] }, index) => {
    const name = names[index]!;
    const notes = [
      ...(replacedAt ? [`  Another database replaced this one at ${replacedAt}.`] : []),
      ...(keys.length > 1
        ? keys.map(
            (each) => `  Key ${each.id} opens ${counted(each.backups.length, 'backup')}, up to ${each.backups[0]}.`,
          )
        : []),
    ];
    if (windows.length + gaps.length + notes.length === 0 && names.indexOf(name) === names.lastIndexOf(name)) return [];
    const rows = [
      ...windows.map(({ from, until }) => ['  recoverable', from, `to ${until}`, '']),
      ...gaps.map(({ from, until = 'now', reason }) => ['  gap', from, `to ${until}`, GAPS[reason]]),
    ];
    const by = owners.length > 0 ? ` by ${owners.join(', ')}` : '';
    const proof = verifiedLog
      ? `A test verified the log from ${verifiedLog.from} to ${verifiedLog.until}.`
      : 'No test has verified the log.';
    return [
      '',
      `History ${id} of ${name}: ${counted(backups.length, 'backup')}${by}, up to ${backups[0]}`,
      ...table(rows.sort((a, b) => Date.parse(a[1]!) - Date.parse(b[1]!))),
      ...(windows.length > 0 ? [`  ${proof}`] : []),
      ...notes,
    ];
  });
}

export const checkLines = (checks: readonly Check[]): readonly string[] => [
  'Checks:',
  ...table(checks.map(({ result, name, detail }) => [`  ${result}`, name, detail.split('\n')[0] ?? ''])),
];

/** Gives a row to each check that compared data or did not pass, and only names the others. */
function briefCheckLines(checks: readonly Check[]): readonly string[] {
  const rows = checks.filter(({ result, proves }) => result !== 'passed' || proves === 'contents');
  const others = [...new Set(checks.filter((check) => !rows.includes(check)).map(({ name }) => name))];
  const label = rows.some(({ result }) => result === 'passed') ? 'Also passed' : 'Passed';
  return [...checkLines(rows), ...(others.length > 0 ? [`  ${label}: ${others.join(', ')}`] : [])];
}

export const keptLines = (name: string | undefined, namespace: string): readonly string[] =>
  name === undefined
    ? []
    : [
        'The previous volumes are kept.',
        `  To go back to them: perdure volumes use ${name} -n ${namespace}`,
        `  To delete them:     perdure volumes release ${name} -n ${namespace}`,
      ];

export const restoreLines = (
  { text, checks, notRestored, safetyCopy, keptVolumes, namespace, copy }: RestoreResult,
  isVerbose: boolean,
  kubectl = 'kubectl',
): readonly string[] => [
  text,
  ...keptLines(keptVolumes, namespace),
  ...(safetyCopy === undefined
    ? []
    : [`The data that it replaced is in ${safetyCopy}. Retention does not delete that copy.`]),
  ...(isVerbose ? checkLines : briefCheckLines)(checks),
  ...omissionLines('Not in the backup:', notRestored),
  ...(copy
    ? [
        `To delete the copy with its data: ${kubectl} delete ${copy.kinds.join(',')} -n ${namespace} -l ${copy.selector}`,
      ]
    : []),
];

export const planLines = ({ path, namespace, resumes, steps, notRestored }: RestorePlan): readonly string[] => [
  `Would ${resumes ? 'resume restoring' : 'restore'} ${path} into namespace ${namespace}:`,
  ...steps.map(({ description }, index) => `  ${index + 1}. ${description}`),
  ...omissionLines('Not in the backup:', notRestored),
];
