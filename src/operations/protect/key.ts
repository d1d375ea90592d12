// The key of a schedule's backups. The cluster gets it only once the user has it in a file, because a key that is lost
// with the cluster makes every backup unreadable.
import { SECRETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { generateKeyText } from '../backup/age/generate.ts';
import { readKeyFileIfAny, writeKeyFile } from '../backup/age/key-file.ts';
import { keyText, parseKeys } from '../backup/age/keys.ts';
import type { BackupSchedule } from '../base/backup-schedule.ts';
import { type Context, failedTo, OperationError } from '../base/context.ts';
import { marked } from '../base/protect-mark.ts';
import { nullIfMissing } from '../base/reads.ts';
import type { KeyPlan } from './options.ts';

type Place = Pick<KeyPlan, 'secret' | 'entry'>;

export const keySecretOf = (workload: string): string => `perdure-backup-${workload}-key`;

async function storedKey({ client }: Context, namespace: string, { secret, entry }: Place): Promise<string | null> {
  const live = await client.get<KubeObject>({ ...SECRETS, namespace }, secret).catch(nullIfMissing);
  return live && Buffer.from(live.data?.[entry] ?? '', 'base64').toString();
}

/** @throws OperationError unless the key file can read the backups that the Secret's key encrypts */
function checkReads(file: string, fileText: string, secret: string, secretText: string): void {
  const { identities } = parseKeys(fileText, file);
  if (identities.length === 0)
    throw new OperationError(`${file} has only public keys, and a restore needs the secret key`);
  const { recipients } = parseKeys(secretText, `Secret ${secret}`);
  if (!identities.some(({ recipient }) => recipients.some((each) => each.equals(recipient))))
    throw new OperationError(
      `Secret ${secret} has another key, so ${file} could not read the backups. Name its file, or a new file to get a copy`,
    );
}

/** Changes nothing. @throws OperationError */
export async function planKey(context: Context, { metadata, spec }: BackupSchedule, file: string): Promise<KeyPlan> {
  if (spec.encryptionKey === undefined)
    throw new OperationError(
      `BackupSchedule ${metadata.name} has no key. Delete it, and run this again; its backups stay`,
    );
  const place = { secret: spec.encryptionKey.secret, entry: spec.encryptionKey.key ?? 'key' };
  const stored = await storedKey(context, metadata.namespace ?? '', place);
  const own = readKeyFileIfAny(file);
  if (own !== null) checkReads(file, own, place.secret, stored ?? own);
  // A new key would not read the backups that the schedule has taken.
  if (own === null && stored === null && metadata.uid !== undefined)
    throw new OperationError(
      `neither Secret ${place.secret} nor ${file} exists. Name the file with the key of BackupSchedule ${metadata.name}`,
    );
  return { ...place, file, writesFile: own === null, createsSecret: stored === null };
}

/** Returns the Secret if it was created. Its key is what was read back from the file. */
export async function provideKey(context: Context, namespace: string, plan: KeyPlan): Promise<readonly KubeObject[]> {
  const { file, secret, entry } = plan;
  const stored = await storedKey(context, namespace, plan);
  if (plan.writesFile) {
    context.report({ kind: 'step', step: 'key', description: `write the key to ${file}` });
    writeKeyFile(file, stored ?? generateKeyText());
  }
  const text = keyText(file);
  checkReads(file, text, secret, stored ?? text);
  if (stored !== null) return [];
  const object = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: secret, namespace },
    stringData: { [entry]: text },
  };
  const created = await context.client
    .create<KubeObject>({ ...SECRETS, namespace }, marked(object), { fieldManager: 'perdure-protect' })
    .catch(failedTo(context, `cannot create Secret ${secret}`));
  return [created];
}
