import type { Caveat } from '../caveat.ts';
import type { Container, StatefulSet } from '../observed.ts';
import type { World } from '../world.ts';

type Entries = Readonly<Record<string, unknown>>;

/**
 * The entries of a ConfigMap or Secret in the StatefulSet's namespace, or undefined if the object was not read. For a
 * Secret, just the keys are known, because its values are never read.
 */
export function entriesOf(
  kind: 'ConfigMap' | 'Secret',
  name: string | undefined,
  set: StatefulSet,
  world: World,
): Entries | undefined {
  const object = world.observed.beside?.find(
    (each) => each.kind === kind && each.metadata.name === name && each.metadata.namespace === set.metadata.namespace,
  );
  return object && { ...object.binaryData, ...object.data };
}

const configMapOf = (name: string | undefined, set: StatefulSet, world: World): [string, string][] =>
  Object.entries(entriesOf('ConfigMap', name, set, world) ?? {}).map(([key, text]) => [key, String(text)]);

/** The variables of a container whose values are known, with `$(NAME)` references expanded. */
export function variablesOf(container: Container, set: StatefulSet, world: World): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  for (const { configMapRef, prefix = '' } of container.envFrom ?? [])
    for (const [key, value] of configMapOf(configMapRef?.name, set, world)) values.set(prefix + key, value);
  for (const { name, value = '', valueFrom } of container.env ?? []) {
    const reference = valueFrom?.configMapKeyRef;
    const known =
      valueFrom === undefined
        ? value.replace(/\$\(([\w.-]+)\)/g, (whole, other: string) => values.get(other) ?? whole)
        : configMapOf(reference?.name, set, world).find(([key]) => key === reference?.key)?.[1];
    if (known === undefined) values.delete(name);
    else values.set(name, known);
  }
  return values;
}

/** The names of all variables that a container is known to have, including those whose values are not known. */
export function variableNames(container: Container, set: StatefulSet, world: World): readonly string[] {
  const inherited = (container.envFrom ?? []).flatMap(({ configMapRef, secretRef, prefix = '' }) =>
    Object.keys({
      ...entriesOf('ConfigMap', configMapRef?.name, set, world),
      ...entriesOf('Secret', secretRef?.name, set, world),
    }).map((key) => prefix + key),
  );
  return [...inherited, ...(container.env ?? []).map(({ name }) => name)];
}

/**
 * Returns a caveat if the container may have unknown variables, because an `envFrom` ConfigMap or Secret was not read.
 * The caveat names the first such object.
 */
export function unreadEnvFrom(container: Container, set: StatefulSet, world: World): Caveat | undefined {
  for (const { configMapRef, secretRef } of container.envFrom ?? []) {
    const kind = configMapRef === undefined ? 'Secret' : 'ConfigMap';
    const name = (configMapRef ?? secretRef)?.name;
    if (entriesOf(kind, name, set, world) === undefined) return { kind: 'EnvFrom', name: `${kind} ${name}` };
  }
  return undefined;
}

export const withoutComments = (text: string): string => text.replace(/^[ \t]*#.*$/gm, '');

/** The files in the StatefulSet's ConfigMap volumes, by key and without comment lines. */
export function filesOf(set: StatefulSet, world: World): readonly (readonly [name: string, text: string])[] {
  return (set.spec.template.spec.volumes ?? [])
    .flatMap(({ configMap }) => (configMap === undefined ? [] : configMapOf(configMap.name, set, world)))
    .map(([name, text]) => [name, withoutComments(text)]);
}

interface MountedFile {
  readonly path: string;
  /** Undefined if the contents of the mounted file or directory are not known. */
  readonly text?: string;
}

/** What a container's mounts contain: the files of each ConfigMap that was read, and one entry for every other mount. */
export function mountedFiles(container: Container, set: StatefulSet, world: World): readonly MountedFile[] {
  return (container.volumeMounts ?? []).flatMap(({ name, mountPath, subPath = '' }): MountedFile[] => {
    const source = set.spec.template.spec.volumes?.find((volume) => volume.name === name)?.configMap;
    const entries = source && entriesOf('ConfigMap', source.name, set, world);
    if (entries === undefined) return [{ path: mountPath }];
    const items = source?.items ?? Object.keys(entries).map((key) => ({ key, path: key }));
    return items
      .filter(({ path }) => `${path}/`.startsWith(`${subPath}/`) || subPath === '')
      .map(({ key, path }) => ({
        path: `${mountPath}/${path.slice(subPath.length)}`,
        text: withoutComments(String(entries[key] ?? '')),
      }));
  });
}

export const commandLine = ({ command = [], args = [] }: Container): string => [...command, ...args].join(' ');

const SHELL = /(^|\/)(ba|da|a|z|k)?sh$/;

/** The script that a container passes to `sh -c`, or null. */
export function inlineScript({ command = [], args = [] }: Container): string | null {
  const words = [...command, ...args];
  const at = words.findIndex((word) => /^-\w*c$/.test(word));
  return SHELL.test(words[0] ?? '') && at > 0 ? (words[at + 1] ?? null) : null;
}

/** Everything known about a container's configuration as lines of text: variables, command line and files. */
export function settingsOf(container: Container, set: StatefulSet, world: World): string {
  return [
    ...[...variablesOf(container, set, world)].map(([name, value]) => `${name}=${value}`),
    commandLine(container),
    ...filesOf(set, world).map(([, text]) => text),
  ].join('\n');
}
