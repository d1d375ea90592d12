// Reads the Secrets that a restore can draw on, and gives the restored workload those that `provide` decides.

import { nameSuffix } from '../../../../base/random.ts';
import { SECRETS } from '../../../../client/resources.ts';
import type { KubeObject } from '../../../../schema/object.ts';
import { keyText, type SecretKey } from '../../../accounts/sources.ts';
import { type Context, OperationError } from '../../../base/context.ts';
import { nullIfMissing, unlessForbidden } from '../../../base/reads.ts';
import { listed, plural } from '../../../base/text.ts';
import { nameOf } from '../../../workload/objects.ts';
import { isReleaseRecord } from '../../application/objects.ts';
import { withoutManagers } from '../../field-managers.ts';
import type { Backup } from '../../format.ts';
import { clusterOf } from '../../history/lineage.ts';
import { manifestOf } from '../../manifests.ts';
import { hasValues, isSecret, outlineIn } from '../../secret-outlines.ts';
import type { Mode } from '../mode.ts';
import type { Restored } from './accounts.ts';
import { type Keys, provide, secretsNeeded } from './decide.ts';

const PASSWORD_LENGTH = 30;

export interface Place {
  readonly namespace: string;
  readonly mode: Mode;
  readonly isRenamed: boolean;
  readonly oldSecrets: boolean;
}

async function secretIn({ client }: Context, namespace: string, name: string): Promise<KubeObject | null> {
  const live = await client.get<KubeObject>({ ...SECRETS, namespace }, name).catch(nullIfMissing);
  return live && withoutManagers(manifestOf(live));
}

/**
 * Gives the Secrets of a test or a copy the values that its source has now. A test needs them if the backup omits them.
 * A copy gets them only if the backup was meant to have Secrets, and so does not accept a password that was revoked since.
 */
export async function withSourceValues(
  context: Context,
  { metadata, spec }: Backup,
  manifests: readonly KubeObject[],
  { namespace, mode, isRenamed, oldSecrets }: Place,
): Promise<readonly KubeObject[]> {
  const onlyFillsGaps = !mode.servesClients;
  const isElsewhere = onlyFillsGaps || isRenamed || namespace !== metadata.namespace;
  if (oldSecrets || !isElsewhere || !manifests.some(isSecret)) return manifests;
  // Another cluster can have a namespace with the same name.
  const cluster = await clusterOf(context, metadata.namespace);
  const isSourceHere = onlyFillsGaps || cluster === spec.cluster || spec.cluster === undefined;
  const current = async (saved: KubeObject): Promise<readonly KubeObject[]> => {
    if (!isSecret(saved) || (onlyFillsGaps && hasValues(saved))) return [saved];
    const wasAsked = outlineIn(saved)?.wasAsked ?? true;
    const read = (from: string) => secretIn(context, from, nameOf(saved)).catch(unlessForbidden);
    // Without its outline, the Secret keeps its name, and is shared.
    if (!wasAsked && isRenamed && (await read(namespace)) !== null) return [];
    const live = isSourceHere && (wasAsked || onlyFillsGaps) ? await read(metadata.namespace) : null;
    if (live === null) return [saved];
    const data = { ...saved.data, ...live.data };
    return [wasAsked ? { ...live, data } : { ...saved, data }];
  };
  return (await Promise.all(manifests.map(current))).flat();
}

export interface Secrets {
  readonly secrets: readonly KubeObject[];
  /** The names of those that the target already has. */
  readonly kept: readonly string[];
  /** The names of those that overwrite a Secret of the target. */
  readonly replacing: readonly string[];
  /** The passwords that are new, because the backup has none. */
  readonly generated: readonly SecretKey[];
  /** What the source had, and the workload starts without. */
  readonly leftOut: readonly Keys[];
}

const textOf = ({ name, keys }: Keys): string =>
  keys.length === 0 ? `Secret ${name}` : `${plural(keys, 'key')} ${listed(keys, 8)} of Secret ${name}`;

function commandFor({ name, keys }: Keys, namespace: string): string {
  const values = (keys.length === 0 ? ['KEY'] : keys).map((key) => ` --from-literal=${key}=VALUE`);
  return `kubectl create secret generic ${name} -n ${namespace}${values.join('')}`;
}

interface Objects {
  readonly own: readonly KubeObject[];
  /** The objects of the other workloads in the backup. */
  readonly peers: readonly KubeObject[];
  /** The Secrets that the workloads before this one provide. */
  readonly earlier: readonly KubeObject[];
}

/** @throws OperationError if the workload needs a value that only the user has */
export async function secretsFor(
  context: Context,
  restored: Restored,
  { own, peers, earlier }: Objects,
  { namespace, mode, oldSecrets }: Place,
): Promise<Secrets> {
  const needed = secretsNeeded(restored);
  const ownNames = own.filter(isSecret).map(nameOf);
  const isShared = (each: KubeObject): boolean => needed.includes(nameOf(each)) && !ownNames.includes(nameOf(each));
  // Helm's record cannot be supplied by hand. `helm upgrade --install` adopts the objects without it.
  const isLostRecord = (each: KubeObject): boolean => isReleaseRecord(each) && !hasValues(each);
  const saved = [
    ...own.filter((each) => isSecret(each) && !isLostRecord(each)),
    ...peers.filter(isSecret).filter(isShared),
  ];
  const replacing = mode.ownsObjects || oldSecrets ? own.filter(hasValues).map(nameOf) : [];
  const others = [...new Set([...ownNames, ...needed])].filter((name) => !replacing.includes(name));
  const find = async (name: string) =>
    earlier.findLast((each) => nameOf(each) === name) ?? (await secretIn(context, namespace, name)) ?? [];
  const present = (await Promise.all(others.map(find))).flat();
  const { secrets, generated, required, leftOut } = provide({
    ...restored,
    saved,
    present,
    configMaps: [...own, ...peers].filter(({ kind }) => kind === 'ConfigMap'),
    replacesWorkload: mode.replacesWorkload,
    newPassword: () => nameSuffix(context.random, PASSWORD_LENGTH),
  });
  if (required.length > 0)
    throw new OperationError(
      `it needs ${listed(required.map(textOf), 8)}, and the backup has no value for that. Nothing was changed. Create it in the target namespace (for a test, that of --test-in)${generated.length > 0 ? ". The database's passwords are added if you leave them out" : ''}:\n${required.map((each) => `  ${commandFor(each, namespace)}`).join('\n')}`,
    );
  return { secrets, kept: present.map(nameOf), replacing, generated, leftOut };
}

export function reportMissingValues(context: Context, namespace: string, { generated, leftOut }: Secrets): void {
  if (generated.length > 0)
    context.note(
      `the backup has no passwords, so the database gets new ones, in ${listed(generated.map(keyText), 8)}. Give them to any client that has its own copy`,
    );
  if (leftOut.length > 0)
    context.warn(
      'next-step',
      `supply ${listed(leftOut.map(textOf), 8)} in ${namespace}, if you still use that. The backup has no value for it`,
    );
}
