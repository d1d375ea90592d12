// A Secret's values reach a store only in encrypted form. Otherwise the backup has its outline: the Secret without its
// values. In a store, outlines are an annotation of another manifest, so that `kubectl apply` creates no empty Secret.
import type { KubeObject } from '../../schema/object.ts';
import { isWorkload } from '../workload/workload.ts';

const OUTLINE = 'perdure.dev/secret-outline';
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
const OUTLINES = 'perdure.dev/omitted-secrets';
/** Other annotations may repeat the values, as kubectl's last applied configuration does. */
const SAFE_ANNOTATION = /^meta\.helm\.sh\//;

export const NOT_ASKED = 'Secrets are saved only with --with-secrets';
export const NEEDS_KEY = 'values are saved only in an encrypted backup. Pass --key-file';

interface Outline {
  readonly keys: readonly string[];
  /** The backup was taken with `--with-secrets`, so the Secret is meant to go wherever the data goes. */
  readonly wasAsked: boolean;
}

export const isSecret = ({ kind }: KubeObject): boolean => kind === 'Secret';

export const outlineIn = ({ metadata }: KubeObject): Outline | undefined =>
  JSON.parse(metadata.annotations?.[OUTLINE] ?? 'null') ?? undefined;

export const hasValues = (object: KubeObject): boolean => isSecret(object) && !outlineIn(object);

export function outlineOf(secret: KubeObject, wasAsked: boolean): KubeObject {
  if (!hasValues(secret)) return secret;
  const { name, labels, annotations = {} } = secret.metadata;
  const outline: Outline = { keys: Object.keys({ ...secret.data, ...secret.stringData }), wasAsked };
  const safe = Object.entries(annotations).filter(([key]) => SAFE_ANNOTATION.test(key));
  const metadata = { name, labels, annotations: { ...Object.fromEntries(safe), [OUTLINE]: JSON.stringify(outline) } };
  return { apiVersion: 'v1', kind: 'Secret', metadata, type: secret.type } as KubeObject;
}

function without(annotation: string, object: KubeObject): KubeObject {
  const { annotations: { [annotation]: value, ...annotations } = {}, ...metadata } = object.metadata;
  if (value === undefined) return object;
  return { ...object, metadata: { ...metadata, ...(Object.keys(annotations).length > 0 && { annotations }) } };
}

export const withoutOutline = (secret: KubeObject): KubeObject => without(OUTLINE, secret);

/** Charts put a Secret's hash into the pod template, so that its pods restart with it. A weak password can be cracked from that. */
const isSecretHash = (key: string): boolean =>
  /checksum|hash|sha\d/i.test(key) && /secret|passw|credential|auth/i.test(key);

export const secretHashesIn = ({ spec }: KubeObject): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries<string>(spec?.template?.metadata?.annotations ?? {}).filter(([key]) => isSecretHash(key)),
  );

/** Gives a workload's pod template these hashes in place of its own. */
export function withSecretHashes(workload: KubeObject, hashes: Readonly<Record<string, string>>): KubeObject {
  if (Object.keys({ ...secretHashesIn(workload), ...hashes }).length === 0) return workload;
  const { template } = workload.spec;
  const others = Object.entries(template.metadata?.annotations ?? {}).filter(([key]) => !isSecretHash(key));
  const metadata = { ...template.metadata, annotations: { ...Object.fromEntries(others), ...hashes } };
  return { ...without(LAST_APPLIED, workload), spec: { ...workload.spec, template: { ...template, metadata } } };
}

/** The manifests as a store may have them. Every backup and log piece passes through here. */
export function storedForm(manifests: readonly KubeObject[], isEncrypted: boolean): readonly KubeObject[] {
  const safe = isEncrypted ? manifests : manifests.map((each) => withSecretHashes(outlineOf(each, true), {}));
  const outlines = safe.filter((each) => outlineIn(each));
  if (outlines.length === 0) return safe;
  const rest = safe.filter((each) => !outlines.includes(each));
  const holder = rest.find(isWorkload) ?? rest[0];
  const annotations = { ...holder?.metadata.annotations, [OUTLINES]: JSON.stringify(outlines) };
  return rest.map((each) => (each === holder ? { ...each, metadata: { ...each.metadata, annotations } } : each));
}

/** The reverse of `storedForm`. A Secret that the user has added to the manifests takes the place of its outline. */
export function withOutlines(documents: readonly KubeObject[]): readonly KubeObject[] {
  const added = documents.filter(isSecret).map(({ metadata }) => metadata.name);
  return documents.flatMap((each) => {
    const outlines: readonly KubeObject[] = JSON.parse(each.metadata.annotations?.[OUTLINES] ?? '[]');
    return [...outlines.filter(({ metadata }) => !added.includes(metadata.name)), without(OUTLINES, each)];
  });
}
