// An outdated CRD drops new fields without an error, so whatever relies on the CRDs checks them when it starts.

import type { Client } from '../../client/client.ts';
import type { KubeObject, ResourceId } from '../../schema/object.ts';
import { OperationError } from '../base/context.ts';
import { nullIfMissing } from '../base/reads.ts';
import { CRDS } from './index.ts';

const DEFINITIONS: ResourceId = { group: 'apiextensions.k8s.io', version: 'v1', resource: 'customresourcedefinitions' };

interface Fields {
  readonly properties?: Readonly<Record<string, Fields>>;
  readonly items?: Fields;
}

function hasAll(wanted: Fields, installed: Fields | undefined): boolean {
  if (installed === undefined) return false;
  if (wanted.items !== undefined) return hasAll(wanted.items, installed.items);
  return Object.entries(wanted.properties ?? {}).every(([name, field]) => hasAll(field, installed.properties?.[name]));
}

const schemaOf = ({ spec }: KubeObject): Fields => spec.versions[0].schema.openAPIV3Schema;

/** The CRDs of this release whose installed version lacks one of their fields. */
async function outdatedCrds(client: Client): Promise<readonly KubeObject[]> {
  const outdated = CRDS.map(async (crd) => {
    const installed = await client.get<KubeObject>(DEFINITIONS, crd.metadata.name ?? '').catch(nullIfMissing);
    return installed === null || hasAll(schemaOf(crd), schemaOf(installed)) ? [] : [crd];
  });
  return (await Promise.all(outdated)).flat();
}

/** @throws OperationError if an installed CRD is older than this release */
export async function requireCurrentCrds(client: Client): Promise<void> {
  const [crd] = await outdatedCrds(client);
  if (crd === undefined) return;
  throw new OperationError(
    `the CRD ${crd.metadata.name} is from an earlier release, and would drop fields. Upgrade the operator with its CRDs, or run: perdure crds | kubectl apply -f -`,
  );
}

/** For Perdure's own cluster, where an installed CRD takes precedence over the built-in kind. */
export async function updateCrds(client: Client): Promise<void> {
  for (const { metadata, spec } of await outdatedCrds(client))
    await client.patch(DEFINITIONS, metadata.name ?? '', 'merge', { spec: { versions: spec.versions } });
}
