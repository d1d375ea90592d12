import { type Clock, sleep } from '../../base/clock.ts';
import { groupVersion, type KubeObject } from '../../schema/object.ts';
import type { Client, Target } from '../client.ts';
import { targetOf } from '../target-of.ts';
import { inOrder } from './order.ts';
import type { Manifest } from './read-objects.ts';
import { ManifestError } from './read-objects.ts';
import { removedVersion } from './removed-versions.ts';

export interface Applied {
  readonly target: Target;
  readonly object: KubeObject;
}

export interface ApplyOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly fieldManager: string;
  /** CRDs that are not stored in the cluster, but whose kinds the server serves by default. */
  readonly defaultCrds?: readonly KubeObject[];
  /** Called after each object is applied. */
  readonly onApplied?: (count: number) => void;
}

const DEFINITIONS: Target = { group: 'apiextensions.k8s.io', version: 'v1', resource: 'customresourcedefinitions' };
/** After a CRD from the manifests is applied, the API server must start serving its kind within this time. */
const SERVED_WITHIN_MS = 10_000;
const POLL_MS = 25;

/**
 * Applies manifests like `kubectl apply --server-side --force-conflicts`, dependencies first. An object with only a generateName is created
 * instead. Stops at the first error. Results are in the order of `manifests`.
 * @throws ManifestError that names the manifest
 */
export async function applyManifests(manifests: readonly Manifest[], options: ApplyOptions): Promise<Applied[]> {
  const targets = new Targets(options);
  const applied = new Map<Manifest, Applied>();
  for (const manifest of inOrder(manifests)) {
    applied.set(manifest, await applyOne(manifest, targets, options));
    options.onApplied?.(applied.size);
  }
  return manifests.map((manifest) => applied.get(manifest)!);
}

async function applyOne({ source, object }: Manifest, targets: Targets, options: ApplyOptions): Promise<Applied> {
  const { client, fieldManager } = options;
  const { name, generateName } = object.metadata;
  const target = await targets.of(object);
  if (target === null) throw new ManifestError(`${source}: ${unknownKind(object)}`);
  try {
    const result =
      name === undefined
        ? client.create<KubeObject>(target, object, { fieldManager })
        : client.patch<KubeObject>(target, name, 'apply', object, undefined, { fieldManager, force: true });
    return { target, object: await result };
  } catch (error) {
    throw new ManifestError(
      `${source}: ${object.kind} ${name ?? generateName} was rejected: ${(error as Error).message}`,
    );
  }
}

function unknownKind({ apiVersion, kind }: KubeObject): string {
  return (
    removedVersion(apiVersion, kind) ??
    `kind ${kind} is not served in ${apiVersion}. Apply its CustomResourceDefinition first, or together with it`
  ).concat('.');
}

/** Maps objects to API resources. Kinds that are not built in are looked up in the cluster's CRDs. */
class Targets {
  readonly #options: ApplyOptions;
  #definitions: readonly KubeObject[] | null = null;

  constructor(options: ApplyOptions) {
    this.#options = options;
  }

  async of(object: KubeObject): Promise<Target | null> {
    const known = targetOf(object) ?? this.#custom(object);
    if (known !== null) return known;
    const { client, clock } = this.#options;
    const deadline = clock.monotonic() + SERVED_WITHIN_MS;
    for (;;) {
      this.#definitions = (await client.list<KubeObject>(DEFINITIONS)).items;
      const found = this.#custom(object);
      if (found !== null || !this.#isDefinedByCrd(object) || clock.monotonic() > deadline) return found;
      await sleep(clock, POLL_MS);
    }
  }

  #defining({ apiVersion, kind }: KubeObject): { readonly definition: KubeObject; readonly version: string } | null {
    for (const definition of [...(this.#definitions ?? []), ...(this.#options.defaultCrds ?? [])]) {
      const { group, names, versions } = definition.spec;
      const version = versions.find(
        (each: { name: string; served: boolean }) => each.served && groupVersion(group, each.name) === apiVersion,
      );
      if (names.kind === kind && version !== undefined) return { definition, version: version.name };
    }
    return null;
  }

  #custom(object: KubeObject): Target | null {
    const found = this.#defining(object);
    if (found === null) return null;
    if (!isEstablished(found.definition) && !this.#options.defaultCrds?.includes(found.definition)) return null;
    const { group, names, scope } = found.definition.spec;
    const address = { group, version: found.version, resource: names.plural };
    return scope === 'Namespaced' ? { ...address, namespace: object.metadata.namespace ?? 'default' } : address;
  }

  /** Whether a CRD defines the kind, even if it is not served yet. */
  #isDefinedByCrd(object: KubeObject): boolean {
    return this.#defining(object) !== null;
  }
}

function isEstablished({ status }: KubeObject): boolean {
  const conditions: readonly { type: string; status: string }[] = status?.conditions ?? [];
  return conditions.some((condition) => condition.type === 'Established' && condition.status === 'True');
}
