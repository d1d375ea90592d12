// Query parameters and headers: for each, the chance that a request has it, its usual values, and odd ones.
import type { Query } from './case.ts';
import type { Dice } from './dice.ts';
import { OTHER_UID } from './vocabulary.ts';

type Parameter = readonly [name: string, chance: number, usual: readonly string[], odd: readonly string[]];

const ODD_FLAGS = ['', '0', '1', 'False', 'yes'];
const ODD_INTEGERS = ['', '0', '-1', 'x', '1.5', '+2', '99999999999999999999'];
const ODD_VERSIONS = ['', 'x', '-1', '1.0', ' 1', '00', '99999999999999999999'];

const ANY: readonly Parameter[] = [
  ['pretty', 0.02, ['true'], ODD_FLAGS],
  ['timeout', 0.02, ['30s', '1m'], ['', 'x', '30', '0s']],
  ['includeObject', 0.04, ['None', 'Object', 'Metadata'], ['', 'x']],
  ['unknownParameter', 0.01, ['a'], ['', '%']],
];
const DRY_RUN: Parameter = ['dryRun', 0.1, ['All'], ['', 'all', 'true', 'All,All']];
const WRITE: readonly Parameter[] = [
  DRY_RUN,
  ['fieldManager', 0.3, ['a', 'b', 'kubectl'], ['', 'x'.repeat(129), 'a\tb', 'é b']],
  ['fieldValidation', 0.25, ['Strict', 'Warn', 'Ignore'], ['', 'strict']],
];
const FIELD_SELECTORS = [
  ...['metadata.name=$name', 'metadata.name!=$name', 'metadata.namespace=$namespace', 'metadata.name==other'],
  ...['status.phase=Pending', 'spec.nodeName=', 'spec.unschedulable=false', 'type=Opaque', 'spec.type!=NodePort'],
  ...[
    'reason=Because',
    'involvedObject.name=a',
    'regarding.name=a',
    'source=',
    'status.successful=0',
    'spec.mode=Safe',
  ],
  ...['status.replicas=0', 'spec.signerName=example.com/a', 'spec.driver=a.example.com', 'spec.pool.name=a'],
  ...['spec.host=a', 'status.podIPs=a', 'spec.hostNetwork=false', 'spec.clusterIP=None', 'reportingController=a'],
];
const SELECT: readonly Parameter[] = [
  [
    'fieldSelector',
    0.3,
    FIELD_SELECTORS,
    ['', ',', 'a', '=', '=a', 'metadata.name', 'metadata.name=a=b', 'metadata.name=a\\', 'metadata.name=a/b', 'name=a'],
  ],
  ['resourceVersion', 0.25, ['0', '$version', '$firstVersion'], ODD_VERSIONS],
  ['resourceVersionMatch', 0.12, ['NotOlderThan', 'Exact'], ['', 'exact']],
  ['limit', 0.25, ['1', '1', '500'], ODD_INTEGERS],
  [
    'continue',
    0.12,
    ['$continue'],
    ['x', 'e30', 'bnVsbA', 'e30=', btoa('{"v":"meta.k8s.io/v1","rv":1,"start":"../x"}')],
  ],
  ['timeoutSeconds', 0.05, ['30'], ODD_INTEGERS.filter((value) => value !== '-1')],
  ['allowWatchBookmarks', 0.05, ['true', 'false'], ODD_FLAGS],
  ['sendInitialEvents', 0.04, ['true', 'false'], ODD_FLAGS],
];
const DELETE: readonly Parameter[] = [
  DRY_RUN,
  ['gracePeriodSeconds', 0.2, ['0', '5', '100'], ODD_INTEGERS],
  ['propagationPolicy', 0.25, ['Background', 'Foreground', 'Orphan'], ['', 'orphan']],
  ['orphanDependents', 0.1, ['true', 'false'], ODD_FLAGS],
  ['uid', 0.05, ['$uid', OTHER_UID], ['']],
  ['ignoreStoreReadErrorWithClusterBreakingPotential', 0.02, ['true', 'false'], ODD_FLAGS],
];
const CONTAINER: Parameter = ['container', 0.4, ['main'], ['', 'other']];

const PARAMETERS = {
  get: [['resourceVersion', 0.2, ['0', '$version'], ODD_VERSIONS]],
  list: SELECT,
  watch: [
    ...SELECT,
    ['sendInitialEvents', 0.2, ['true', 'false'], ODD_FLAGS],
    ['resourceVersionMatch', 0.2, ['NotOlderThan'], ['Exact']],
  ],
  write: WRITE,
  patch: [...WRITE, ['force', 0.02, ['true', 'false'], ODD_FLAGS]],
  apply: [...WRITE, ['fieldManager', 0.96, ['a', 'b', 'kubectl'], ['c']], ['force', 0.4, ['true', 'false'], ODD_FLAGS]],
  delete: [...DELETE, ['resourceVersion', 0.05, ['$version', '$firstVersion'], ['', '0', 'x']]],
  deletecollection: [...DELETE, ...SELECT.map(([name, chance, ...values]): Parameter => [name, chance / 3, ...values])],
  connect: [
    CONTAINER,
    ...['stdin', 'stdout', 'tty', 'follow', 'previous'].map((name): Parameter => [name, 0.2, ['true'], ODD_FLAGS]),
    ...['tailLines', 'limitBytes', 'sinceSeconds'].map((name): Parameter => [name, 0.2, ['1'], ODD_INTEGERS]),
    ['sinceTime', 0.2, ['2020-01-02T03:04:05Z'], ['', 'x']],
    ['stream', 0.05, ['All', 'Stdout'], ['', 'x']],
    ['command', 0.5, ['true'], ['']],
  ],
  none: [],
} satisfies Record<string, readonly Parameter[]>;

export function queryFor(dice: Dice, verb: keyof typeof PARAMETERS): Query {
  const present = [...PARAMETERS[verb], ...ANY].filter(([, chance]) => dice.chance(chance));
  return present.map(([name, , usual, odd]) => [name, dice.pick(dice.chance(0.15) ? odd : usual)]);
}

const LABEL_REQUIREMENTS = [
  ...[
    'a',
    '!a',
    'a=a',
    'a!=a',
    'a==',
    'a in (a,b)',
    'a notin (a)',
    'a>1',
    'case',
    ' case = $id ',
    'a in ()',
    'a in (,)',
  ],
  ...['', 'a in', 'a in (a', 'a=b=c', 'a>b', '!a=b', 'a b', '-a', 'a=-', 'a/b/c', 'in', 'a in (in)', '(a)', 'a<'],
];

/** Always requires the label of the case, so that no request sees or deletes the objects of another. */
export const labelSelector = (dice: Dice): Query[number] => [
  'labelSelector',
  dice.chance(0.25) ? `case=$id,${dice.pick(LABEL_REQUIREMENTS)}` : 'case=$id',
];

const as = (kind: string, version = 'v1'): string => `application/json;as=${kind};v=${version};g=meta.k8s.io`;
const PROTOBUF = 'application/vnd.kubernetes.protobuf';
const USUAL_ACCEPT = [as('Table'), as('Table'), as('Table'), 'application/yaml', `${PROTOBUF},application/json`, '*/*'];
const ODD_ACCEPT = [
  ...[as('PartialObjectMetadata'), as('PartialObjectMetadataList'), as('Table', 'v1beta1'), as('Table', 'v2')],
  ...[`${as('Thing')},application/json`, 'application/json;as=Table', as('Table').replace('json', 'yaml'), PROTOBUF],
  ...[
    'text/html',
    'text/*',
    'application/*',
    'application/cbor',
    'APPLICATION/JSON',
    'json',
    '',
    'text/html, */*;q=0.1',
  ],
  ...['application/json;q=0', 'application/yaml;q=0.5,application/json;q=0.9', '*/*,application/yaml'],
  ...['application/json;stream=watch', 'application/json;stream=x', 'application/json;charset=utf-8', '*/json'],
  ...['application/json;v=v1', 'application/json;pretty=1', `${PROTOBUF};as=Table;v=v1;g=meta.k8s.io`],
];

export function acceptHeader(dice: Dice, chance: number): Record<string, string> {
  return dice.chance(chance) ? { accept: dice.pick(dice.chance(0.3) ? ODD_ACCEPT : USUAL_ACCEPT) } : {};
}

const ODD_CONTENT_TYPES = [
  ...['', 'text/plain', 'application/xml', 'application/cbor', 'APPLICATION/JSON', 'application/json; charset=utf-8'],
  ...['application/json', 'application/yaml', 'application/merge-patch+json', 'application/merge-patch+json; a=b'],
  ...['application/json-patch+json', 'application/apply-patch+cbor', '*/*', 'application/json;', PROTOBUF],
];

export const contentTypeHeader = (dice: Dice, usual: string): Record<string, string> => ({
  'content-type': dice.chance(0.015) ? dice.pick(ODD_CONTENT_TYPES) : usual,
});
