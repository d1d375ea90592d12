import type { Container, StatefulSet } from '../observed.ts';
import type { World } from '../world.ts';

/** The keys of a ConfigMap beside the set; none where it is not seen. */
function entriesOf(name: string | undefined, set: StatefulSet, world: World): [string, string][] {
  const map = world.observed.beside?.find(
    ({ kind, metadata }) =>
      kind === 'ConfigMap' && metadata.name === name && metadata.namespace === set.metadata.namespace,
  );
  return Object.entries(map?.data ?? {}).map(([key, text]) => [key, String(text)]);
}

/** The variables of a container whose values can be seen, with `$(NAME)` filled in. */
export function variablesOf(container: Container, set: StatefulSet, world: World): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  for (const { configMapRef, prefix = '' } of container.envFrom ?? [])
    for (const [key, value] of entriesOf(configMapRef?.name, set, world)) values.set(prefix + key, value);
  for (const { name, value } of container.env ?? []) {
    if (value === undefined) values.delete(name);
    else
      values.set(
        name,
        value.replace(/\$\(([\w.-]+)\)/g, (whole, other: string) => values.get(other) ?? whole),
      );
  }
  return values;
}

/** The files that the set has from ConfigMaps in sight, by their keys and without lines of comment. */
export function filesOf(set: StatefulSet, world: World): readonly (readonly [name: string, text: string])[] {
  return (set.spec.template.spec.volumes ?? [])
    .flatMap(({ configMap }) => (configMap === undefined ? [] : entriesOf(configMap.name, set, world)))
    .map(([name, text]) => [name, text.replace(/^[ \t]*#.*$/gm, '')]);
}

export const commandLine = ({ command = [], args = [] }: Container): string => [...command, ...args].join(' ');

/** All that a container is seen to be told, a setting a line: variables, command line, files. */
export function settingsOf(container: Container, set: StatefulSet, world: World): string {
  return [
    ...[...variablesOf(container, set, world)].map(([name, value]) => `${name}=${value}`),
    commandLine(container),
    ...filesOf(set, world).map(([, text]) => text),
  ].join('\n');
}
