// Traces a container's variables and files back to the Secrets and ConfigMaps that they come from.
import { posix } from 'node:path';
import type { Client } from '../../client/client.ts';
import { CONFIG_MAPS, SECRETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { referencesOf } from '../base/facts/references.ts';
import type { Container, Pod } from '../base/observed.ts';

export interface SecretKey {
  readonly name: string;
  readonly key: string;
}

export interface Value {
  /** Undefined if only the running container knows the value. */
  readonly text?: string | undefined;
  readonly secret?: SecretKey;
  /** True if changes reach the container without a restart. That holds for files that are mounted without a subPath. */
  readonly isLive?: boolean;
}

/** Keyed by variable name or file path. */
export type Values = ReadonlyMap<string, Value>;
/** The entries of Secrets and ConfigMaps as text, by `KIND/NAME`. */
export type Sources = ReadonlyMap<string, Readonly<Record<string, string>>>;

export const isSameKey = (a: SecretKey | undefined, b: SecretKey): boolean => a?.name === b.name && a.key === b.key;
export const keyText = ({ name, key }: SecretKey): string => `key ${key} of Secret ${name}`;

export const decoded = ({ data = {} }: KubeObject): Record<string, string> =>
  Object.fromEntries(Object.entries<string>(data).map(([key, text]) => [key, Buffer.from(text, 'base64').toString()]));

export async function readSources(
  context: { readonly client: Client },
  namespace: string,
  workloads: readonly object[],
): Promise<Sources> {
  const sources = new Map<string, Record<string, string>>();
  for (const { kind, name } of (workloads as readonly KubeObject[]).flatMap(referencesOf)) {
    if (kind === 'ServiceAccount' || sources.has(`${kind}/${name}`)) continue;
    const target = { ...(kind === 'Secret' ? SECRETS : CONFIG_MAPS), namespace };
    const object = await context.client
      .get<KubeObject>(target, name)
      .catch((error: unknown) => (isStatus(error, 'NotFound') ? null : Promise.reject(error)));
    if (object !== null) sources.set(`${kind}/${name}`, kind === 'Secret' ? decoded(object) : (object.data ?? {}));
  }
  return sources;
}

export function valuesIn(container: Container, { volumes = [] }: Pod['spec'], sources: Sources): Values {
  const entriesOf = (name: string | undefined, configMap: string | undefined): Values => {
    const entries = Object.entries(sources.get(name ? `Secret/${name}` : `ConfigMap/${configMap}`) ?? {});
    return new Map(entries.map(([key, text]) => [key, { text, ...(name && { secret: { name, key } }) }]));
  };
  const values = new Map<string, Value>();
  for (const { secretRef, configMapRef, prefix = '' } of container.envFrom ?? [])
    for (const [key, value] of entriesOf(secretRef?.name, configMapRef?.name)) values.set(prefix + key, value);
  for (const { name, value: text = '', valueFrom } of container.env ?? []) {
    const { secretKeyRef, configMapKeyRef } = valueFrom ?? {};
    const { key = '', optional } = secretKeyRef ?? configMapKeyRef ?? {};
    const value = valueFrom
      ? entriesOf(secretKeyRef?.name, configMapKeyRef?.name).get(key)
      : (values.get(/^\$\((\w+)\)$/.exec(text)?.[1] ?? '') ?? { text });
    if (value !== undefined || !optional) values.set(name, value ?? {});
  }
  for (const { name, mountPath, subPath = '' } of container.volumeMounts ?? []) {
    const volume = volumes.find((each) => each.name === name);
    const plain = {
      configMap: volume?.configMap,
      secret: volume?.secret && { ...volume.secret, name: volume.secret.secretName },
    };
    for (const { secret, configMap } of volume?.projected?.sources ?? [plain]) {
      const entries = entriesOf(secret?.name, configMap?.name);
      const { items = [] } = secret ?? configMap ?? {};
      for (const { key, path } of items.length > 0 ? items : [...entries.keys()].map((key) => ({ key, path: key })))
        if (subPath === '' || `${path}/`.startsWith(`${subPath}/`))
          values.set(posix.join(mountPath, path.slice(subPath.length)), { ...entries.get(key), isLive: !subPath });
    }
  }
  return values;
}

/** Reads a variable such as PASSWORD. If PASSWORD_FILE names a file, the file's contents take precedence. */
export function settingOf(values: Values, name: string): Value | undefined {
  const path = values.get(`${name}_FILE`)?.text;
  const value = path ? (values.get(posix.normalize(path)) ?? {}) : values.get(name);
  return value?.text === '' ? undefined : value;
}

/** Lists the variable names and file paths whose value comes from this Secret key. */
export const holdersOf = (values: Values, key: SecretKey): readonly string[] =>
  [...values].flatMap(([name, { secret }]) => (isSameKey(secret, key) ? name : []));
