import type { KubeObject, ManagedFieldsEntry } from '../../schema/object.ts';

/**
 * Server-side apply refuses a manifest that has `managedFields`, so a backup's manifests keep that field as JSON in
 * this annotation instead. Live objects never have the annotation.
 */
const ANNOTATION = 'perdure.dev/managed-fields';

export const managersOf = ({ metadata }: KubeObject): readonly ManagedFieldsEntry[] =>
  (metadata.managedFields ?? []).filter(({ subresource }) => subresource !== 'status');

/** Records in `manifest` which client manages which field of the `live` object. */
export function withManagersOf(live: KubeObject, manifest: KubeObject): KubeObject {
  const managers = managersOf(live);
  const bare = withoutManagers(manifest);
  if (managers.length === 0) return bare;
  const annotations = { ...bare.metadata.annotations, [ANNOTATION]: JSON.stringify(managers) };
  return { ...bare, metadata: { ...bare.metadata, annotations } };
}

export function withoutManagers(manifest: KubeObject): KubeObject {
  const { annotations: { [ANNOTATION]: recorded, ...annotations } = {}, ...metadata } = manifest.metadata;
  if (recorded === undefined) return manifest;
  return { ...manifest, metadata: { ...metadata, ...(Object.keys(annotations).length > 0 && { annotations }) } };
}

/** The recorded `managedFields` of a backup's manifests, by `KIND/NAME`. */
export type FieldManagers = ReadonlyMap<string, readonly ManagedFieldsEntry[]>;

export const recordedManagers = (manifests: readonly KubeObject[]): FieldManagers =>
  new Map(
    manifests.map(({ kind, metadata }) => [
      `${kind}/${metadata.name}`,
      JSON.parse(metadata.annotations?.[ANNOTATION] ?? '[]'),
    ]),
  );
