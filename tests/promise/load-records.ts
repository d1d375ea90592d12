import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { targetOf } from '../../src/client/target-of.ts';

export const clustersIn = (directory) =>
  JSON.parse(gunzipSync(readFileSync(new URL(`${directory}/clusters.json.gz`, import.meta.url))).toString());

/** Claims are created unbound, so that the controller binds them to the volumes that follow. */
export const unbound = ({ metadata, ...claim }) => {
  const annotations = Object.entries(metadata.annotations).filter(([key]) => !key.startsWith('pv.kubernetes.io/'));
  return { ...claim, metadata: { ...metadata, annotations: Object.fromEntries(annotations) } };
};

/** Creates stored objects in a new cluster, and replaces the UIDs that they refer to. */
export function loaderFor(scene) {
  const { client } = scene.world;
  const uids = new Map();
  const remapped = (object) =>
    JSON.parse(JSON.stringify(object).replace(/(?<!pvc-)\b[\da-f]{8}-[\da-f-]{27}/g, (uid) => uids.get(uid) ?? uid));
  async function create(object) {
    const { status: _, metadata, ...rest } = remapped(object);
    const { name, namespace, labels, annotations, finalizers, deletionTimestamp } = metadata;
    const copy = { ...rest, metadata: { name, namespace, labels, annotations, finalizers } };
    uids.set(object.metadata.uid, (await client.create(targetOf(copy), copy)).metadata.uid);
    if (deletionTimestamp) await client.delete(targetOf(copy), name, { gracePeriodSeconds: 0 });
  }
  return { create, remapped };
}
