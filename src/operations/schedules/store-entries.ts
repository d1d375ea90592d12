// Reads the Secret and the CA that a schedule names. Only commands do that, with the user's permissions.
import { CONFIG_MAPS, SECRETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Variables } from '../backup/stores/job-settings.ts';
import type { ScheduleSpec } from '../base/backup-schedule.ts';
import { type Context, OperationError } from '../base/context.ts';
import { nullIfMissing } from '../base/reads.ts';
import { caSourceOf } from './job-store.ts';

/** The decoded entries of a Secret or ConfigMap. @throws OperationError if it does not exist */
export async function readEntries(
  { client }: Context,
  namespace: string,
  name: string,
  kind = 'Secret',
): Promise<Variables> {
  const target = { ...(kind === 'Secret' ? SECRETS : CONFIG_MAPS), namespace };
  const object = await client.get<KubeObject>(target, name).catch(nullIfMissing);
  if (object === null) throw new OperationError(`${kind} ${name} not found in namespace ${namespace}`);
  const data: Variables = object.data ?? {};
  if (kind !== 'Secret') return data;
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64').toString()]));
}

/** @throws OperationError if there is no certificate */
export async function readCa(
  context: Context,
  namespace: string,
  ca: NonNullable<ScheduleSpec['storeCA']>,
): Promise<string> {
  const { kind, name, key } = caSourceOf(ca);
  const { [key]: text } = await readEntries(context, namespace, name, kind);
  if (text?.includes('-----BEGIN CERTIFICATE-----')) return text;
  throw new OperationError(`${kind} ${name} has no PEM certificate in its entry "${key}"`);
}
