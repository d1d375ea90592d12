// The fields with which a new schedule reaches its store: its CA, credential files, settings and restic.

import type { KubeObject } from '../../schema/object.ts';
import { FILE_VARIABLES, isRestic, providerOf, settingNamesOf, type Variables } from '../backup/stores/job-settings.ts';
import { storeSettings } from '../backup/stores/job-variables.ts';
import type { ScheduleSpec } from '../base/backup-schedule.ts';
import { type Context, OperationError } from '../base/context.ts';
import { IMAGES } from '../base/images.ts';
import { unlessForbidden } from '../base/reads.ts';
import { readInstallation } from '../operator/install/installation.ts';
import { caSourceOf } from '../schedules/job-store.ts';
import { readEntries } from '../schedules/store-entries.ts';
import { bindingOf } from './identity.ts';
import type { AccessFields, Order } from './options.ts';

type Ca = NonNullable<ScheduleSpec['storeCA']>;

const PATH = /^(\/[\w.-]+){2,}$/;

/** Parses the value of `--store-ca`. @throws OperationError */
export function caOf(text: string): Ca {
  const [, kind, name, key] = /^(secret|configmap)\/([a-z0-9.-]+)(?:\/([\w.-]+))?$/.exec(text) ?? [];
  if (name === undefined)
    throw new OperationError(`--store-ca must be secret/NAME[/KEY] or configmap/NAME[/KEY], not "${text}"`);
  return { ...(kind === 'secret' ? { secret: name } : { configMap: name }), ...(key && { key }) };
}

export function caText(ca: Ca): string {
  const { kind, name, key } = caSourceOf(ca);
  return `${kind.toLowerCase()}/${name}/${key}`;
}

export const isSavedStore = ({ saved, store }: Pick<Order, 'saved' | 'store'>): boolean =>
  saved?.spec.store.replace(/\/+$/, '') === store;

/**
 * `entries` are those of the Jobs' Secret, or null if the user may not read it. `own` are the command's settings.
 * @throws OperationError if the Jobs would lack something
 */
export function accessFields(order: Order, entries: Variables | null, own: Variables): AccessFields {
  const { store = '', identity, storeCa, resticImage, saved } = order;
  if (resticImage !== undefined && !isRestic(store)) throw new OperationError('--restic-image needs a restic store');
  if (storeCa !== undefined && store.startsWith('pvc:')) throw new OperationError('a claim has no CA. Omit --store-ca');
  const { podLabels, settings: needed } = bindingOf(store, identity);
  const settings = Object.entries({
    ...(isSavedStore(order) && saved?.spec.storeSettings),
    ...(identity !== undefined && own),
    ...needed,
  }).filter(([name]) => entries?.[name] === undefined);
  const lacks = (pattern: RegExp): boolean =>
    entries !== null && ![...Object.entries(entries), ...settings].some(([name]) => pattern.test(name));
  if (isRestic(store) && lacks(/^RESTIC_PASSWORD/))
    throw new OperationError('a restic store needs --credentials-secret, with the entry RESTIC_PASSWORD');
  if (identity !== undefined && providerOf(store) === 'azure' && lacks(/^AZURE_(STORAGE_|ACCOUNT_NAME)/))
    throw new OperationError(`the Jobs need the name of the storage account. Set ${settingNamesOf(store)[0]}`);
  // A value that is a path names a file in the Jobs' own image.
  const files = Object.entries(entries ?? {}).filter(([name, value]) => FILE_VARIABLES.has(name) && !PATH.test(value));
  return {
    ...(files.length > 0 && { credentialFiles: files.map(([name]) => name) }),
    ...(settings.length > 0 && { storeSettings: Object.fromEntries(settings) }),
    ...(storeCa !== undefined && { storeCA: caOf(storeCa) }),
    ...(podLabels && { podLabels: { ...saved?.spec.podLabels, ...podLabels } }),
    ...(resticImage !== undefined && { resticImage }),
  };
}

/** Whether the operator's image was assembled without restic. The operator itself cannot tell. */
async function lacksRestic({ client }: Context): Promise<boolean> {
  const operator = await readInstallation(client).catch(unlessForbidden);
  return operator?.by === 'perdure' && operator.source.push !== undefined && operator.source.resticImage === undefined;
}

export async function readAccess(context: Context, order: Order): Promise<AccessFields> {
  const { namespace, store = '', credentialsSecret: name, saved } = order;
  const entries = name === undefined ? {} : await readEntries(context, namespace, name).catch(unlessForbidden);
  const borrows = isRestic(store) && !saved?.spec.resticImage && !saved?.spec.image && (await lacksRestic(context));
  return { ...(borrows && { resticImage: IMAGES.restic }), ...accessFields(order, entries, storeSettings(store)) };
}

/** @throws OperationError if a ServiceAccount exists with another identity than the wanted one */
export function checkIdentity({ metadata: { namespace, name, annotations = {} } }: KubeObject, live: KubeObject): void {
  for (const [key, value] of Object.entries(annotations))
    if (live.metadata.annotations?.[key] !== value)
      throw new OperationError(
        `--identity differs from that of ServiceAccount ${name}. To change it: kubectl annotate serviceaccount ${name} -n ${namespace} --overwrite ${key}=${value}`,
      );
}
