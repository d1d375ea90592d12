// An application or a database cluster can have several workloads. This file splits its restore into parts, one for
// each workload.

import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import { isWorkload } from '../../workload/workload.ts';
import { isReleaseRecord } from '../application/objects.ts';
import { isMetadataStore, splitSets } from '../joint.ts';
import { openBackup, type StoredBackup } from '../stored.ts';
import { checkAskedFor } from './asked-for.ts';
import { MODES } from './mode.ts';
import type { Request } from './request.ts';

const keyOf = ({ kind, metadata }: KubeObject): string => `${kind}/${metadata.name}`;

/**
 * Whether an object must be left out of a copy that runs while the original application still exists. The listed kinds
 * would take the original's traffic or repeat its jobs. Helm's release records describe only the original.
 */
const belongsToSource = (object: KubeObject): boolean =>
  ['Ingress', 'CronJob', 'DaemonSet', 'HorizontalPodAutoscaler'].includes(object.kind ?? '') || isReleaseRecord(object);

/**
 * Decides which part restores each object. An object that several parts contain goes to the earliest of them. `others`
 * are the objects that belong to no particular part. They go to `parts[0]`.
 */
function distribute(parts: readonly (readonly KubeObject[])[], others: readonly KubeObject[]): KubeObject[][] {
  const seen = new Set<string>();
  const isNew = (object: KubeObject): boolean => !seen.has(keyOf(object)) && seen.add(keyOf(object)) !== null;
  // The kinds below are an exception: they describe a part's storage or commands, so every part that contains such an
  // object keeps it. The duplicates are harmless, because a restore never overwrites these kinds.
  const isForEach = ({ kind = '' }: KubeObject): boolean =>
    ['DataProfile', 'DataPolicy', 'StorageClass', 'PersistentVolumeClaim'].includes(kind);
  const own = parts.map((objects) => objects.filter((object) => isNew(object) || isForEach(object)));
  // Restore the remaining objects with the first part, because any workload may need them to start.
  own[0]!.push(...others.filter(isNew));
  return own;
}

/** Returns one restore request for each StatefulSet of a cluster. @throws OperationError */
function setsOf(request: Request): readonly Request[] {
  const { stored, options, mode, part } = request;
  const sets = splitSets(stored);
  if (sets.length === 1) return [request];
  if ((options.name ?? options.member) !== undefined || mode.replacesWorkload)
    throw new OperationError(
      `--name, --member and --in-place apply to one StatefulSet, and this backup has ${listed(
        sets.map(({ backup }) => backup.spec.statefulSet),
        8,
      )}. Nothing was changed. Restore it into another namespace with -n`,
    );
  const manifests = distribute(
    sets.map((each) => each.manifests),
    [],
  );
  const cluster = manifests
    .filter((_, index) => !isMetadataStore(sets[index]!.backup))
    .flatMap((each) => each.find(isWorkload) ?? []) as unknown as readonly StatefulSet[];
  const { peers = stored.manifests, isFirst = true } = part ?? {};
  return sets.map((each, index) => ({
    ...request,
    stored: { ...each, manifests: manifests[index]! },
    part: { peers, cluster, isFirst: isFirst && index === 0 },
  }));
}

/** Returns one restore request for each workload in the backup. @throws OperationError */
export const partsOf = async (context: Context, request: Request): Promise<readonly Request[]> =>
  (await applicationParts(context, request)).flatMap(setsOf);

async function applicationParts(context: Context, request: Request): Promise<readonly Request[]> {
  const { stored, options, namespace, mode } = request;
  const { metadata, status } = stored.backup;
  if (status.parts === undefined) return [request];
  const { name, member, sizes, queries = [] } = options;
  if ((name ?? member ?? sizes) !== undefined || queries.length > 0 || mode.replacesWorkload)
    throw new OperationError(
      `--name, --member, --size, --query and --in-place apply to one workload. Name a part of the application, such as ${stored.store.address(status.parts[0]!.name)}`,
    );
  await checkAskedFor(context, request, []);
  if (stored.isEdited && mode === MODES.test)
    throw new OperationError(`${stored.address}/manifests.yaml was edited or damaged after the backup`);
  const parts: StoredBackup[] = [];
  for (const { name: part, sha256 } of status.parts) {
    parts.push(await openBackup(stored.store, part, options.keyFile));
    if (parts.at(-1)!.backup.status.sha256 !== sha256)
      throw new OperationError(`${parts.at(-1)!.address} is not the part that was saved`);
  }
  const isCopy = !mode.servesClients || (namespace !== metadata.namespace && !options.sourceIsGone);
  const left = stored.manifests.filter((object) =>
    isCopy ? belongsToSource(object) : isReleaseRecord(object) && namespace !== metadata.namespace,
  );
  if (left.length > 0 && mode.servesClients)
    context.note(
      `these stay with the source, because a copy would take its traffic or repeat its jobs: ${listed(left.map(keyOf), 8)}`,
    );
  const manifests = distribute(
    parts.map((part) => part.manifests),
    stored.manifests.filter((object) => !left.includes(object)),
  );
  return parts.map((part, index) => ({
    ...request,
    stored: { ...part, manifests: manifests[index]! },
    options: part.backup.spec.method === undefined ? { ...options, start: undefined } : options,
    isNamed: true,
    at: undefined,
    part: { peers: manifests.flat(), isFirst: index === 0 },
  }));
}
