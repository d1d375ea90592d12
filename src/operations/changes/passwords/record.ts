// A password rotation records the old and the new password in a separate Secret, which exists from before the first
// change until the rotation has been verified. Unlike the change's journal, that Secret is kept after a failed run.

import { CONFIG_MAPS, SECRETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Account } from '../../accounts/find.ts';
import { decoded, type SecretKey } from '../../accounts/sources.ts';
import { commandLine } from '../../base/commands.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { whyUnreadable } from '../../base/stored/format.ts';
import { decodeJournal, encodeJournal, JOURNAL_LABEL, rotationNoticeName } from '../../base/stored/journals.ts';
import { deleteOwn } from '../../custody/effects.ts';
import { type Run, refuse } from '../change.ts';

/**
 * The record of a password rotation. It is stored in users' clusters, so later Perdure releases must be able to read
 * it.
 */
export interface Rotation extends Account {
  readonly profile: string;
  /** The names of the database's StatefulSets, starting with the StatefulSet that the user named in the command. */
  readonly sets: readonly string[];
  /**
   * Present if failover managers keep the password too. It names their StatefulSets, and is empty if they are sidecars.
   */
  readonly monitors?: readonly string[] | undefined;
  /** The other keys of the user's Secret whose values contain the password as part of a URL. */
  readonly urls: readonly string[];
  /** The hosts by which a URL leads to the database. They are not stored, but found again by each run. */
  readonly hosts: readonly string[];
  readonly old: string;
  readonly new: string;
  /**
   * True if the rotation reverses an unfinished one, or repairs an overwritten Secret. Members may then be unhealthy,
   * and may already accept the new password.
   */
  readonly isRecovery?: boolean | undefined;
  /** Set once the user's Secret has the new password: the time, and the UIDs of the members' pods at that time. */
  readonly published?: { readonly at: string; readonly pods: readonly string[] } | undefined;
}

export const allSetsOf = ({ sets, monitors = [] }: Rotation): readonly string[] => [...sets, ...monitors];
export const secretsOf = ({ options: { namespace } }: Run) => ({ ...SECRETS, namespace });
export const recordName = ({ name }: SecretKey): string => `perdure-rotate-${name}`;
export const encoded = (text: string): string => Buffer.from(text).toString('base64');

export const passwordIn = (secret: KubeObject, { key }: SecretKey): string =>
  (decoded(secret)[key] ?? '').replace(/\r?\n$/, '');

export const readSecret = (run: Run, { name }: SecretKey): Promise<KubeObject> =>
  run.context.client.get<KubeObject>(secretsOf(run), name);

export async function readRecord(run: Run, secret: SecretKey): Promise<Rotation | null> {
  const name = recordName(secret);
  const object = await run.context.client.get<KubeObject>(secretsOf(run), name).catch(nullIfMissing);
  if (object === null) return null;
  const data = decoded(object);
  const stored = decodeJournal<Rotation>('rotation', { ...object, data });
  if (stored.status !== 'read' || !data.old || !data.new) refuse(whyUnreadable(`Secret ${name}`, stored));
  return { ...stored.record, old: data.old, new: data.new, hosts: [] };
}

const dataOf = ({ old, new: next, hosts: _, ...state }: Rotation) => ({
  old: encoded(old),
  new: encoded(next),
  record: encoded(encodeJournal('rotation', state).record),
});

export async function createRecord(run: Run, rotation: Rotation): Promise<void> {
  const metadata = { name: recordName(rotation.secret) };
  const secret = await run.context.client.create<KubeObject>(secretsOf(run), {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata,
    data: dataOf(rotation),
  });
  await createNotice(run, rotation, secret);
}

const noticeName = ({ sets }: Rotation): string => rotationNoticeName(sets[0]!);

/** Shows the rotation to `why`, `check` and `ui`, whose user may not read Secrets. It has a journal's form, but is no lock. */
async function createNotice(run: Run, rotation: Rotation, { metadata: { name, uid } }: KubeObject): Promise<void> {
  const { context, options, journal } = run;
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Secret', name, uid }];
  const metadata = { name: noticeName(rotation), labels: { [JOURNAL_LABEL]: 'rotation' }, ownerReferences };
  const data = encodeJournal('rotation', { command: finishing(run, rotation), startedAt: journal.state.startedAt });
  await context.client
    .create({ ...CONFIG_MAPS, namespace: options.namespace }, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data })
    .catch(({ message }: Error) =>
      context.warn('fallback', `if this rotation fails, perdure why will not name it: ${message}`),
    );
}

export async function deleteRecord(run: Run, rotation: Rotation): Promise<void> {
  await deleteOwn(run.context, { ...CONFIG_MAPS, namespace: run.options.namespace }, noticeName(rotation));
  await deleteOwn(run.context, secretsOf(run), recordName(rotation.secret));
}

export const updateRecord = (run: Run, rotation: Rotation): Promise<unknown> =>
  run.context.client.patch(secretsOf(run), recordName(rotation.secret), 'merge', {
    data: { ...dataOf(rotation), state: null },
  });

export const finishing = ({ options }: Run, { sets, user }: Rotation): string =>
  commandLine(`rotate sts/${sets[0]}`, options, { user });
