// `helm uninstall` reads resource policies from the manifest in its release record, not from the live objects.

import { gunzipSync, gzipSync } from 'node:zlib';
import { parseDocument } from 'yaml';
import { CONFIG_MAPS, SECRETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import type { Secret } from '../../base/observed.ts';
import { deniedAmong, permissions } from '../../workload/permissions.ts';

const RELEASE_ANNOTATION = 'meta.helm.sh/release-name';
export const KEEP_POLICY = { 'helm.sh/resource-policy': 'keep' };

/** Marks one Service of a release's manifest as kept. The other documents stay as they are, byte for byte. */
export const withKeptService = (manifest: string, name: string): string =>
  manifest
    .split(/(?<=^---\n)/m)
    .map((text) => {
      const [, body = '', separator] = /^([\s\S]*?)((?:^---\n)?)$(?![\s\S])/m.exec(text) ?? [];
      const document = parseDocument(body);
      if (document.get('kind') !== 'Service' || document.getIn(['metadata', 'name']) !== name) return text;
      const { annotations } = document.toJS().metadata;
      document.setIn(['metadata', 'annotations'], { ...annotations, ...KEEP_POLICY });
      return `${document}${separator}`;
    })
    .join('');

/** Where the record of a Service's release is. Flux keeps it in the namespace of its HelmRelease. */
function storageOf(namespace: string, { metadata }: KubeObject) {
  const release = metadata.annotations?.[RELEASE_ANNOTATION];
  if (release === undefined) return undefined;
  return {
    release,
    namespace: metadata.labels?.['helm.toolkit.fluxcd.io/namespace'] ?? namespace,
    query: { labelSelector: `owner=helm,name=${release},status!=superseded` },
  };
}

/** Says why `keepThroughUninstall` could not protect the Service. */
export async function whyNotKeepable(context: Context, at: string, service: KubeObject): Promise<string | undefined> {
  const storage = storageOf(at, service);
  if (storage === undefined) return undefined;
  const { release, namespace, query } = storage;
  const harm = (cause: string): string =>
    `uninstalling release ${release} would delete Service ${service.metadata.name}, because Helm's record cannot be changed: ${cause}`;
  const denied = await deniedAmong(context, permissions({ ...SECRETS, namespace }, 'list', 'update'));
  if (denied !== undefined) return harm(`${denied} in namespace ${namespace}`);
  const { items } = await context.client.list<KubeObject>({ ...CONFIG_MAPS, namespace }, query);
  return items.length > 0 ? harm('it is in a ConfigMap') : undefined;
}

/** Keeps `helm uninstall` from deleting a Service. */
export async function keepThroughUninstall({ client }: Context, at: string, service: KubeObject): Promise<void> {
  const storage = storageOf(at, service);
  if (storage === undefined) return;
  const secrets = { ...SECRETS, namespace: storage.namespace };
  const { items } = await client.list<Secret>(secrets, storage.query);
  for (const secret of items) {
    const record: { readonly manifest: string } = JSON.parse(
      gunzipSync(Buffer.from(atob(secret.data?.release ?? ''), 'base64')).toString(),
    );
    const manifest = withKeptService(record.manifest, service.metadata.name ?? '');
    const encoded = btoa(gzipSync(JSON.stringify({ ...record, manifest })).toString('base64'));
    if (manifest !== record.manifest)
      await client.update(secrets, { ...secret, data: { ...secret.data, release: encoded } });
  }
}
