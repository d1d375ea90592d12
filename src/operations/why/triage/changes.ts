// Lists the writes to what a database depends on, from the times that the API server keeps in each object.
import { deepEqual } from '../../../base/json.ts';
import { parseTime, rfc3339 } from '../../../base/time.ts';
import { controllerOf } from '../../../client/meta.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { readyCondition } from '../../base/facts/node-facts.ts';
import type { Container, Node, Pod, StatefulSet } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import type { RecentChange } from '../../base/triage.ts';
import type { World } from '../../base/world.ts';

/** Objects that were created this soon after the StatefulSet were installed with it. */
const INSTALL_MS = 3000;
const BEFORE_MS = 3_600_000;
const MAX_CHANGES = 8;

/** The latest write to an object, other than to its status or metadata. */
export function writeTo(kind: string, { metadata }: KubeObject, set: StatefulSet): readonly RecentChange[] {
  const createdAt = parseTime(metadata.creationTimestamp);
  const [latest] = (metadata.managedFields ?? [])
    .filter(
      ({ subresource, fieldsV1 }) => !subresource && Object.keys(fieldsV1 ?? {}).some((key) => key !== 'f:metadata'),
    )
    .toSorted((a, b) => parseTime(b.time) - parseTime(a.time));
  const at = Math.max(parseTime(latest?.time) || 0, createdAt);
  const isNew = at === createdAt;
  if (!(at > parseTime(set.metadata.creationTimestamp) + (isNew ? INSTALL_MS : 0))) return [];
  const what = isNew ? 'was created' : 'was changed';
  return [{ kind, name: metadata.name ?? '', what, time: rfc3339(at), ...(latest?.manager && { by: latest.manager }) }];
}

const differing = (a: object = {}, b: object = {}): readonly string[] =>
  [...new Set([...Object.keys(a), ...Object.keys(b)])].filter(
    (key) => !deepEqual(Reflect.get(a, key), Reflect.get(b, key)),
  );

function containerChanges(before: Container | undefined, after: Container): readonly string[] {
  if (before === undefined) return [`container ${after.name}`];
  const variables = ({ env = [] }: Container): object => Object.fromEntries(env.map((each) => [each.name, each]));
  return differing(before, after).flatMap((field) => {
    if (field === 'image') return `image ${before.image} to ${after.image}`;
    if (field === 'env') return differing(variables(before), variables(after)).map((name) => `variable ${name}`);
    if (field !== 'resources') return `${field} of ${after.name}`;
    const [old = {}, now = {}] = [before.resources?.limits, after.resources?.limits];
    const limits = differing(old, now).map((name) => `${name} limit ${old[name] ?? 'none'} to ${now[name] ?? 'none'}`);
    return limits.length > 0 ? limits : `requests of ${after.name}`;
  });
}

/** What the latest revision changed in the pod template. */
export function templateChange(set: StatefulSet, world: World): readonly RecentChange[] {
  const [latest, earlier] = world.observed.revisions
    .filter((revision) => controllerOf(revision)?.uid === set.metadata.uid)
    .toSorted((a, b) => b.revision - a.revision);
  if (latest === undefined || earlier === undefined) return [];
  const [before, after] = [earlier, latest].map(
    (revision): Partial<Pod['spec']> => (revision.data as KubeObject | undefined)?.spec?.template?.spec ?? {},
  );
  const fields = differing(before, after).flatMap((field) =>
    field === 'containers'
      ? (after?.containers ?? []).flatMap((each) =>
          containerChanges(
            before?.containers?.find(({ name }) => name === each.name),
            each,
          ),
        )
      : field,
  );
  // A rollback reuses an old revision, and only writes its number.
  const time = writeTo('', latest, set)[0]?.time ?? latest.metadata.creationTimestamp ?? '';
  const what = `got revision ${latest.revision}, which changes ${listed(fields, 6) || "the pods' metadata"}`;
  return [{ kind: 'StatefulSet', name: set.metadata.name ?? '', what, time }];
}

export function nodeChanges(node: Node, set: StatefulSet): readonly RecentChange[] {
  const ready = readyCondition(node);
  const events = [
    ...(node.status.conditions ?? [])
      .filter((each) => each === ready || each.status === 'True')
      .map(({ type, status, lastTransitionTime: time }) => ({ what: `got the condition ${type}=${status}`, time })),
    ...(node.spec.taints ?? []).map(({ key, timeAdded: time }) => ({ what: `got the taint ${key}`, time })),
  ];
  return events.flatMap(({ what, time }) =>
    time && parseTime(time) > parseTime(set.metadata.creationTimestamp) + INSTALL_MS
      ? [{ kind: 'Node', name: node.metadata.name ?? '', what, time }]
      : [],
  );
}

/** The changes from an hour before `onset` until now, the latest first. Those without a time come last. */
export const changesBefore = (changes: readonly RecentChange[], onset: number): readonly RecentChange[] =>
  changes
    .filter(({ time }) => time === undefined || parseTime(time) > onset - BEFORE_MS)
    .toSorted((a, b) => (b.time ?? '').localeCompare(a.time ?? ''))
    .slice(0, MAX_CHANGES);
