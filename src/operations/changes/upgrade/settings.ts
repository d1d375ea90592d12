import { CONFIG_MAPS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { namesNeeded } from '../../workload/references.ts';
import type { Run } from '../change.ts';

/** Returns the lines of a StatefulSet's ConfigMaps, and then those of its variables and commands. */
export async function settingsOf(
  { context, options }: Run,
  set: StatefulSet,
  planned: readonly KubeObject[] = [],
): Promise<readonly string[]> {
  const maps = [...namesNeeded(set).configMaps].map(
    (name) =>
      planned.find((each) => each.kind === 'ConfigMap' && each.metadata.name === name) ??
      context.client.get<KubeObject>({ ...CONFIG_MAPS, namespace: options.namespace }, name).catch(nullIfMissing),
  );
  const { containers, initContainers = [] } = set.spec.template.spec;
  return [
    ...(await Promise.all(maps)).flatMap((map) => Object.values<string>(map?.data ?? {})),
    ...[...initContainers, ...containers].flatMap(({ env = [], command = [], args = [] }) => [
      ...env.map(({ name, value = '' }) => `${name}=${value}`),
      [...command, ...args].join(' '),
    ]),
  ].flatMap((text) => text.split('\n'));
}
