import { scopeOf } from '../operations/backup/format.ts';
import { counted, shellQuote } from '../operations/base/text.ts';
import type { BackupResult, Check, ListedBackup, Omission, RestorePlan, RestoreResult } from '../operations/index.ts';
import { humanBytes } from './progress-display.ts';

const MAX_OMISSIONS = 20;

function table(rows: readonly (readonly string[])[]): readonly string[] {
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

export function backupLines(result: BackupResult): readonly string[] {
  const { path, spec, status, deleted = [], left = [], deletedLogPieces = 0 } = result;
  const { bytes, holdsUntil, inventory, contents } = status;
  const what = inventory === undefined ? 'the log' : scopeOf(result);
  const summary = `${path}: ${bytes} bytes from ${spec.member}, ${what} until ${holdsUntil}`;
  if (inventory === undefined) return [summary];
  const { objectCount, total } = contents ?? {};
  return [
    summary,
    ...(objectCount === undefined
      ? []
      : [`Counted for the restore check: ${counted(objectCount, 'object')} with ${total} rows or keys.`]),
    ...omissionLines('Not saved:', inventory.notSaved),
    `Not restored yet. To test it: perdure restore ${shellQuote(path)} --test`,
    ...deleted.map((each) => `deleted ${each}`),
    ...(deletedLogPieces > 0
      ? [`deleted ${counted(deletedLogPieces, 'log piece')} from before the remaining backups`]
      : []),
    ...left.map((each) => `left ${each}: it has files that Perdure did not write`),
  ];
}

export function listLines(store: string, backups: readonly ListedBackup[]): readonly string[] {
  if (backups.length === 0) return [`No backups in ${store}.`];
  return table([
    ['NAME', 'NAMESPACE', 'PROFILE', 'SIZE', 'STATE', 'NOT SAVED', 'LOG UNTIL'],
    ...backups.map(({ metadata, spec, status, state, logUntil = '' }) => [
      ...[metadata.name, metadata.namespace, spec.profile, humanBytes(status.bytes), state],
      ...[String(status.inventory?.notSaved.length ?? 'unknown'), logUntil],
    ]),
  ]);
}

export const checkLines = (checks: readonly Check[]): readonly string[] => [
  'Checks:',
  ...table(checks.map(({ result, name, detail }) => [`  ${result}`, name, detail.split('\n')[0] ?? ''])),
];

export const restoreLines = ({ text, checks, notRestored }: RestoreResult): readonly string[] => [
  text,
  ...checkLines(checks),
  ...omissionLines('Not in the backup:', notRestored),
];

export const planLines = ({ path, namespace, resumes, steps, notRestored }: RestorePlan): readonly string[] => [
  `Would ${resumes ? 'resume restoring' : 'restore'} ${path} into namespace ${namespace}:`,
  ...steps.map(({ description }, index) => `  ${index + 1}. ${description}`),
  ...omissionLines('Not in the backup:', notRestored),
];
