// The Secrets of a restored schedule. A backup has only their names; the values come from the user's command.

import type { KubeObject } from '../../schema/object.ts';
import { keyText, parseKeys } from '../backup/age/keys.ts';
import type { SavedSchedule } from '../backup/saved-schedules.ts';
import { caVariableOf, isRestic, type Variables } from '../backup/stores/job-settings.ts';
import { expires, storeAccess, storeCa, storeSettings } from '../backup/stores/job-variables.ts';
import { passwordIn } from '../backup/stores/restic-access.ts';
import type { BackupSchedule } from '../base/backup-schedule.ts';
import { type Context, OperationError } from '../base/context.ts';
import { marked } from '../base/protect-mark.ts';
import { refuseUnlessAccepted } from '../custody/risks.ts';
import { caSourceOf } from '../schedules/job-store.ts';
import { readCa, readEntries } from '../schedules/store-entries.ts';
import { keySecretOf } from './key.ts';
import { readExisting } from './read.ts';
import { accessFields, caOf, caText, isSavedStore } from './store-access.ts';

interface Wanted {
  readonly namespace: string;
  readonly name: string;
  readonly store: string;
  readonly saved: SavedSchedule | undefined;
  readonly credentialsSecret: string | undefined;
  readonly keyFile: string | undefined;
  readonly identity: string | undefined;
  readonly storeCa: string | undefined;
}

interface JobSecret {
  readonly name: string;
  /** Absent if the Secret exists. */
  readonly create?: KubeObject;
}

const secretOf = (namespace: string, name: string, stringData: object = {}): KubeObject =>
  marked({ apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace }, stringData });

/** @throws OperationError if this command's credentials would not work in a pod, or not for long */
async function ownEntries({ store, identity }: Pick<Wanted, 'store' | 'identity'>): Promise<Variables> {
  if (identity !== undefined) return { RESTIC_PASSWORD: await passwordIn() };
  const access = await storeAccess(store);
  if (access !== null && !expires(access)) return { ...access.variables, ...access.files };
  throw new OperationError(
    `this command's credentials for the store ${access ? 'expire, and the backups would then stop' : 'cannot be copied'}. Pass --identity, or create a Secret with the Jobs' credentials and pass --credentials-secret`,
  );
}

/** @throws OperationError unless the user has accepted that the Secret gets their own credentials */
function checkMayCopy(context: Context, namespace: string, name: string): void {
  refuseUnlessAccepted(
    context,
    'own-credentials',
    `Secret ${name} is not in namespace ${namespace}. Create it with the Jobs' credentials for the store; otherwise it gets your own, which all who can read that namespace's Secrets can then use`,
  );
}

async function credentialsSecretFor(context: Context, wanted: Wanted): Promise<JobSecret | undefined> {
  const { namespace, store, saved, credentialsSecret: given } = wanted;
  const needsNone = store.startsWith('pvc:') || (wanted.identity !== undefined && !isRestic(store));
  if (given === undefined && needsNone) return undefined;
  const name = given ?? saved?.spec.credentialsSecret ?? `perdure-backup-${wanted.name}-store`;
  if ((await readExisting(context, secretOf(namespace, name))) !== null) return { name };
  if (given !== undefined) throw new OperationError(`Secret ${name} not found in namespace ${namespace}`);
  const entries = await ownEntries(wanted);
  if (wanted.identity === undefined) checkMayCopy(context, namespace, name);
  return { name, create: secretOf(namespace, name, entries) };
}

async function keySecretFor(context: Context, wanted: Wanted): Promise<JobSecret | undefined> {
  const { namespace, store, saved, keyFile } = wanted;
  if (store.startsWith('restic:')) return undefined;
  const { encryptionKey, credentialsSecret } = saved?.spec ?? {};
  if ((keyFile ?? encryptionKey) === undefined) return undefined;
  const isUsual = (encryptionKey?.key ?? 'key') === 'key' && encryptionKey?.secret !== credentialsSecret;
  const name = (isUsual && encryptionKey?.secret) || keySecretOf(wanted.name);
  const live = await readExisting(context, secretOf(namespace, name));
  if (keyFile === undefined) {
    if (live !== null) return { name };
    throw new OperationError(
      `this backup is not encrypted, but those of its schedule are. Create Secret ${name} in namespace ${namespace}, with the key in its entry "key"`,
    );
  }
  const text = keyText(keyFile);
  if (live === null) return { name, create: secretOf(namespace, name, { key: text }) };
  const { recipients } = parseKeys(Buffer.from(live.data?.key ?? '', 'base64').toString(), `Secret ${name}`);
  if (parseKeys(text, keyFile).identities.some(({ recipient }) => recipients.some((each) => each.equals(recipient))))
    return { name };
  throw new OperationError(
    `Secret ${name} has another key, so ${keyFile} could not read the new backups. Correct the Secret`,
  );
}

/** Prefers the CA that the user names, then the schedule's own if it exists, then the one that this command trusts. */
async function caFor(
  context: Context,
  wanted: Wanted,
  entries: Variables,
): Promise<{ readonly reference?: string; readonly create?: KubeObject }> {
  const { namespace, store, saved, credentialsSecret } = wanted;
  const checked = (reference: string) => readCa(context, namespace, caOf(reference)).then(() => ({ reference }));
  if (wanted.storeCa !== undefined) return checked(wanted.storeCa);
  // Another store with its own Secret may have another endpoint too.
  const isForeign = saved !== undefined && credentialsSecret !== undefined && !isSavedStore(wanted);
  if (store.startsWith('pvc:') || isForeign) return {};
  const earlier = isSavedStore(wanted) ? saved?.spec.storeCA : undefined;
  const own = storeCa(store);
  const hasEntry = caVariableOf(store) in entries;
  if (earlier !== undefined) {
    const { kind, name } = caSourceOf(earlier);
    const live = await readExisting(context, { apiVersion: 'v1', kind, metadata: { namespace, name } });
    if (live !== null) return checked(caText(earlier));
    if (own === undefined && !hasEntry)
      throw new OperationError(
        `the schedule trusts the CA in ${kind} ${name}, which is not in namespace ${namespace}. Create it, set ${caVariableOf(store)}, or pass --store-ca`,
      );
  }
  if (own === undefined || hasEntry) return {};
  const name = `perdure-backup-${wanted.name}-ca`;
  return { reference: `secret/${name}`, create: secretOf(namespace, name, { 'ca.crt': own }) };
}

/**
 * The Secrets to create, and the options of `protect` that name them.
 * @throws OperationError if `protect` would refuse those options
 */
export async function jobSecretsFor(context: Context, wanted: Wanted) {
  const [credentials, key] = [await credentialsSecretFor(context, wanted), await keySecretFor(context, wanted)];
  const entries =
    credentials === undefined
      ? {}
      : ((credentials.create?.stringData as Variables | undefined) ??
        (await readEntries(context, wanted.namespace, credentials.name)));
  accessFields(wanted, entries, storeSettings(wanted.store));
  const ca = await caFor(context, wanted, entries);
  return {
    fields: accessFields({ ...wanted, storeCa: ca.reference }, entries, storeSettings(wanted.store)),
    names: {
      credentialsSecret: credentials?.name,
      encryptionSecret: key?.name,
      storeCa: ca.reference,
      identity: wanted.identity,
    },
    secrets: [credentials, key, ca].flatMap((each) => each?.create ?? []),
  };
}

/** The Secrets that a schedule from Git names, and that the cluster lacks. `protect` reports any that cannot be made. */
export async function missingSecretsOf(
  context: Context,
  { metadata: { namespace = '' }, spec }: BackupSchedule,
  keyFile: string | undefined,
): Promise<readonly KubeObject[]> {
  const { store, credentialsSecret, encryptionKey } = spec;
  const missing: KubeObject[] = [];
  for (const name of new Set([credentialsSecret, keyFile && encryptionKey?.secret]))
    try {
      if (!name || (await readExisting(context, secretOf(namespace, name))) !== null) continue;
      const credentials = name === credentialsSecret && (await ownEntries({ store, identity: undefined }));
      const key = keyFile && name === encryptionKey?.secret && { [encryptionKey.key ?? 'key']: keyText(keyFile) };
      missing.push(secretOf(namespace, name, { ...credentials, ...key }));
    } catch {
      // The data comes back in any case.
      context.warn(
        'next-step',
        `the schedule needs Secret ${name}, which this command cannot provide. Make sure that it exists`,
      );
    }
  if (missing.some(({ metadata }) => metadata.name === credentialsSecret))
    checkMayCopy(context, namespace, credentialsSecret!);
  return missing;
}
