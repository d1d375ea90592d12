// `helm uninstall` reads resource policies from the manifest in its release record, not from the live objects.

import { gunzipSync, gzipSync } from 'node:zlib';
import { parseDocument } from 'yaml';
import { SECRETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';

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

/** Keeps `helm uninstall` from deleting a Service. Resolves with false if the release's record is not in a Secret. */
export async function keepThroughUninstall(
  { client }: Context,
  namespace: string,
  { metadata }: KubeObject,
): Promise<boolean> {
  const release = metadata.annotations?.[RELEASE_ANNOTATION];
  if (release === undefined) return true;
  const secrets = { ...SECRETS, namespace };
  const labelSelector = `owner=helm,name=${release},status!=superseded`;
  const { items } = await client.list<KubeObject>(secrets, { labelSelector });
  for (const secret of items) {
    const record = JSON.parse(gunzipSync(Buffer.from(atob(secret.data.release), 'base64')).toString());
    const manifest = withKeptService(record.manifest, metadata.name ?? '');
    const encoded = btoa(gzipSync(JSON.stringify({ ...record, manifest })).toString('base64'));
    if (manifest !== record.manifest)
      await client.update(secrets, { ...secret, data: { ...secret.data, release: encoded } });
  }
  return items.length > 0;
}
