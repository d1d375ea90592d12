// A container gets its variables and its subPath files once, when it starts. If their ConfigMap has changed since, a
// restart applies untested settings, which no query of the running server can reveal.

import { parseTime } from '../../base/time.ts';
import { CONFIG_MAPS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { type Sources, valuesIn } from '../accounts/sources.ts';
import { referencesOf } from '../base/facts/references.ts';
import type { Container, Pod, StatefulSet } from '../base/observed.ts';
import { nullIfMissing } from '../base/reads.ts';
import { listed, shortened } from '../base/text.ts';
import { managedBy } from '../databases/day-two.ts';
import { changesDataSource } from '../databases/restart/decide.ts';
import type { SideEffects } from '../databases/restart/driver.ts';
import { notChecked } from '../databases/restart/unknown.ts';
import { shell } from '../databases/shell/script.ts';
import { containerFor } from '../members/index.ts';
import type { DatabaseClient } from './database-client.ts';
import type { PolicySnapshot } from './snapshot.ts';

const READ_MS = 30_000;
const SEPARATOR = '\x1e';
const PRINT = `for name; do
case $name in /*) cat "$name" ;; *) printenv "$name" ;; esac 2>/dev/null
printf '\\036'
done`;

/** Whether the ConfigMap was written after the pod was created. Both times come from the API server. */
export function isNewer({ metadata }: KubeObject, pod: Pod): boolean {
  const times = [metadata.creationTimestamp, ...(metadata.managedFields ?? []).map(({ time }) => time)];
  return times.some((time) => parseTime(time) > parseTime(pod.metadata.creationTimestamp));
}

const nameOf = ({ metadata }: KubeObject): string => metadata.name ?? '';

const sourcesOf = (configMaps: readonly KubeObject[]): Sources =>
  new Map(configMaps.map((each) => [`ConfigMap/${nameOf(each)}`, each.data ?? {}]));

/** The variables and subPath files that a new container would get from these ConfigMaps, with their text. */
export function frozenValues(
  container: Container,
  { spec }: Pod,
  configMaps: readonly KubeObject[],
): readonly (readonly [string, string])[] {
  const others = valuesIn(container, spec, new Map());
  return [...valuesIn(container, spec, sourcesOf(configMaps))].flatMap(([name, { text, isLive }]) =>
    text === undefined || isLive || others.get(name)?.text !== undefined ? [] : [[name, text] as const],
  );
}

/** Compares what the database's container has with what its replacement in `set` would get. */
export async function byConfigMaps(
  { client, transport }: DatabaseClient,
  snapshot: PolicySnapshot,
  set: StatefulSet,
  pod: Pod,
): Promise<SideEffects> {
  const { namespace = '', name: member } = pod.metadata;
  const references = referencesOf(set).filter(({ kind }) => kind === 'ConfigMap');
  const newer: KubeObject[] = [];
  for (const name of new Set(references.map((each) => each.name))) {
    const read = client.get<KubeObject>({ ...CONFIG_MAPS, namespace }, name);
    const found = await read.catch((error: unknown) =>
      isStatus(error, 'Forbidden') ? undefined : nullIfMissing(error),
    );
    if (found === undefined)
      return { dangers: [], notes: [], unknowns: [notChecked('edits', `reading ConfigMap ${name} is forbidden`)] };
    if (found !== null && isNewer(found, pod)) newer.push(found);
  }
  const container = containerFor(snapshot.facts.set, snapshot.profile, pod.spec.containers);
  if (newer.length === 0 || container === undefined) return { dangers: [], notes: [] };
  const updated = `ConfigMap ${listed(newer.map(nameOf))} was updated after ${member} was created`;
  const values = frozenValues(container, pod, newer);
  // The kubelet updates other files after a delay, during which `byNextStart` still reads the old text.
  const live = [...valuesIn(container, pod.spec, sourcesOf(newer))].filter(
    ([path, { text, isLive }]) =>
      isLive && text !== undefined && /\.co?nf$/.test(path) && managedBy(snapshot.profile?.name)?.configNamesData,
  );
  const names = [...values, ...live].map(([name]) => name);
  try {
    const command = shell([PRINT], ...names);
    const printed = names.length === 0 ? '' : await transport.exec(pod, container.name, command, READ_MS);
    const held = printed.split(SEPARATOR);
    const changed = values.filter(([, text], at) => text.trim() !== held[at]?.trim()).map(([name]) => name);
    const untried =
      changed.length > 0 ? [`${updated}, so a restart applies untried changes to ${listed(changed)}`] : [];
    const [late] =
      live.find(([, { text }], at) => printed !== '' && changesDataSource(held[values.length + at] ?? '', text!)) ?? [];
    if (late !== undefined)
      return {
        dangers: [
          ...untried,
          `${updated}, and changes where it gets its data. Retry when the kubelet has updated ${late}`,
        ],
        untried,
        notes: [],
      };
    if (untried.length > 0) return { dangers: untried, untried, notes: [] };
    return { dangers: [], notes: [`${updated}, and a restart reads it again`] };
  } catch (error) {
    const why = shortened((error as Error).message);
    const unknown = [`${updated}, and it is not known whether that changes its settings: ${why}`];
    return { dangers: [], unknowns: unknown, untried: unknown, notes: [] };
  }
}
