// Parts of requests that do not follow from the structure of a kind.
import { collectionPath, objectPath } from './case.ts';
import type { Resource } from './catalog.ts';
import type { Dice } from './dice.ts';
import type { Edit } from './edits.ts';
import { OTHER_UID } from './vocabulary.ts';

export const METHODS = ['GET', 'GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'HEAD', 'OPTIONS'];

const NON_RESOURCE_PATHS = [
  ...['/', '/api', '/api/', '/api/v2', '/apis', '/apis/', '/apis/nothing', '/apis/nothing/v1', '/apis/apps/v9'],
  ...['/version', '/version/', '/version/x', '/healthz', '/livez', '/readyz', '/livez/ping', '/readyz/nothing'],
  ...['/nothing', '/openapi/v3', '/openapi/v4', '/openid/v1/jwks', '/.well-known/openid-configuration'],
];

export function oddPath(dice: Dice, resource: Resource): string {
  const { root, plural, namespaced, subresources } = resource;
  const [collection, object] = [collectionPath(resource), objectPath(resource)];
  if (dice.chance(0.3)) return dice.pick(NON_RESOURCE_PATHS);
  return dice.pick([
    ...[
      root,
      `${root}/`,
      root.slice(0, root.lastIndexOf('/')),
      `${root}/nothing`,
      `${root}/namespaces/$namespace/nothing`,
    ],
    ...[collection, `${collection}/`, `${collection}/missing`, `${collection}/Bad_Name`, `${collection}/a%25b`],
    ...[object, `${object}/`, `${object}/nothing`, `${object}/status`, `${object}/status/x`, `${object}/scale`],
    ...subresources.map(({ subresource }) => `${object}/${subresource}`),
    ...(namespaced
      ? [`${root}/${plural}`, `${root}/${plural}/$name`, `${root}/namespaces/missing/${plural}`]
      : [`${root}/namespaces/$namespace/${plural}`, `${root}/namespaces/$namespace/${plural}/$name`]),
  ]);
}

export const JSON_PATCH_EXTRAS: readonly unknown[] = [
  { op: 'test', path: '/metadata/name', value: '$name' },
  { op: 'test', path: '/metadata/name', value: 'other' },
  { op: 'test', path: '/metadata/nothing', value: null },
  { op: 'copy', from: '/metadata/labels', path: '/metadata/annotations' },
  { op: 'move', from: '/metadata/labels/case', path: '/metadata/labels/moved' },
  { op: 'move', from: '/nothing', path: '/metadata/annotations' },
  { op: 'copy', from: '/nothing', path: '/metadata/annotations' },
  { op: 'add', path: '/metadata/finalizers/-', value: 'example.com/hold' },
  { op: 'add', path: '/metadata/labels/a' },
  { op: 'remove', path: '/metadata/managedFields/-1' },
  { op: 'replace', path: '/metadata/labels/nothing', value: 'a' },
  { op: 'replace', path: '', value: {} },
  { op: 'add', path: 'metadata', value: {} },
  { op: 'nothing', path: '/metadata' },
  { path: '/metadata' },
  { op: 'remove' },
  'text',
];

/** Sent in merge patches too, where a directive is an ordinary key. */
export const STRATEGIC_EXTRAS: readonly object[] = [
  { metadata: { labels: { $patch: 'replace', case: '$id', a: 'b' } } },
  { metadata: { annotations: { $patch: 'delete' } } },
  { metadata: { labels: { $patch: 'nothing' } } },
  { metadata: { labels: { $retainKeys: ['case'] } } },
  { metadata: { labels: { $retainKeys: ['case'], a: 'b' } } },
  { metadata: { finalizers: ['example.com/hold', 'example.com/other'] } },
  { metadata: { '$deleteFromPrimitiveList/finalizers': ['example.com/hold'] } },
  { metadata: { '$setElementOrder/finalizers': ['example.com/other', 'example.com/hold'] } },
  { metadata: { '$setElementOrder/finalizers': 'text' } },
  { metadata: { ownerReferences: [{ $patch: 'replace' }] } },
  { metadata: { ownerReferences: [{ $patch: 'delete', uid: OTHER_UID }] } },
  { metadata: { ownerReferences: [{ name: 'a' }] } },
  { metadata: { managedFields: [{}] } },
  { metadata: { managedFields: [] } },
  { metadata: { uid: OTHER_UID } },
  { metadata: { resourceVersion: '$firstVersion' } },
  { metadata: { resourceVersion: null } },
  { spec: { $patch: 'replace' } },
  { $patch: 'delete' },
];

const DELETE_OPTIONS: readonly (readonly [string, number, readonly unknown[]])[] = [
  ['kind', 0.4, ['DeleteOptions', 'DeleteOptions', 'DeleteOptions', 'DeleteOptions', 'Status', 'Thing']],
  ['apiVersion', 0.4, ['v1', 'v1', 'meta.k8s.io/v1', 'apps/v1', 'example.com/v1']],
  ['gracePeriodSeconds', 0.3, [0, 0, 5, 100, -1, null, '5']],
  ['propagationPolicy', 0.4, ['Background', 'Foreground', 'Orphan', 'Background', '', 'orphan']],
  ['orphanDependents', 0.15, [true, false, null]],
  ['dryRun', 0.15, [['All'], ['All'], [], [''], ['x'], 'All']],
  [
    'preconditions',
    0.25,
    [
      {},
      { uid: '$uid' },
      { uid: OTHER_UID },
      { uid: '' },
      ...['$version', '1', ''].map((resourceVersion) => ({ resourceVersion })),
    ],
  ],
  ['unknownField', 0.05, ['a']],
];

export const deleteOptionEdits = (dice: Dice): Edit[] =>
  DELETE_OPTIONS.filter(([, chance]) => dice.chance(chance)).map(([key, , values]) => ({
    path: [key],
    value: dice.pick(values),
  }));
