import { compareText } from '../../base/json.ts';
import type { ManagedFieldsEntry } from '../object.ts';
import { StatusError } from '../status.ts';
import { type Entries, fieldsOf, identityOf } from './entries.ts';
import { type FieldSet, intersection, isEmpty, pathsOf } from './field-set.ts';

/** The fields that this server-side apply would change, but that another field manager owns. */
export interface Conflict {
  readonly entry: ManagedFieldsEntry;
  readonly paths: FieldSet;
}

/** Returns the conflicts between the changed paths and the other managers' entries, sorted by manager. */
export function conflictsOf(others: Entries, changed: FieldSet | null): Conflict[] {
  if (changed === null) return [];
  return others
    .map((entry) => ({ entry, paths: intersection(fieldsOf(entry), changed) }))
    .filter(({ paths }) => !isEmpty(paths))
    .sort((a, b) => compareText(identityOf(a.entry), identityOf(b.entry)));
}

function managerText({ manager, subresource, operation, apiVersion }: ManagedFieldsEntry): string {
  const name = JSON.stringify(manager ?? '');
  const where =
    subresource === undefined || subresource === '' ? name : `${name} with subresource ${JSON.stringify(subresource)}`;
  return operation === 'Update' ? `${where} using ${apiVersion}` : where;
}

/** Builds the 409 error for apply conflicts, with one cause per conflicting path (KEP-555). */
export function conflictStatus(conflicts: readonly Conflict[]): StatusError {
  const groups = conflicts.map(({ entry, paths }) => ({ manager: managerText(entry), paths: pathsOf(paths) }));
  const causes = groups.flatMap(({ manager, paths }) =>
    paths.map((field) => ({ reason: 'FieldManagerConflict', message: `conflict with ${manager}`, field })),
  );
  if (causes.length === 1) {
    const only = causes[0]!;
    return new StatusError(409, 'Conflict', `Apply failed with 1 conflict: ${only.message}: ${only.field}`, { causes });
  }
  const lines = groups.flatMap(({ manager, paths }) => [
    `conflicts with ${manager}:`,
    ...paths.map((path) => `- ${path}`),
  ]);
  return new StatusError(409, 'Conflict', `Apply failed with ${causes.length} conflicts: ${lines.join('\n')}`, {
    causes,
  });
}
