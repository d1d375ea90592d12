import { isRecord } from '../../../base/json.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { LabelMatcher } from '../../../schema/selectors.ts';
import { disowned, INSTANCE_LABEL, isOwnerMark } from '../../workload/owners.ts';
import { selectorOf } from '../../workload/pods/labels.ts';
import { isWorkload } from '../../workload/workload.ts';
import { withTexts } from '../apart.ts';

/**
 * The kinds that are renamed when a workload is restored under another name. Objects of all other kinds are shared with
 * the original workload (the source), or are cluster-scoped.
 */
export const RENAMED =
  /^(StatefulSet|Deployment|Service|ConfigMap|Secret|PersistentVolumeClaim|PodDisruptionBudget|NetworkPolicy|DataPolicy)$/;
/** The pod template and DataPolicy fields that refer to another object. Each maps to `[kind, name field]`. */
const REFERENCES: Readonly<Record<string, readonly [string, string]>> = {
  configMap: ['ConfigMap', 'name'],
  configMapRef: ['ConfigMap', 'name'],
  configMapKeyRef: ['ConfigMap', 'name'],
  secretRef: ['Secret', 'name'],
  secretKeyRef: ['Secret', 'name'],
  imagePullSecrets: ['Secret', 'name'],
  persistentVolumeClaim: ['PersistentVolumeClaim', 'claimName'],
};
const HOST_VARIABLE = /host|service|svc|addr|server|endpoint|domain|peer|seed|statefulset|(^|_)sts(_|$)/i;
const BEFORE_HOST = String.raw`(?://|@|-h |host(?:name)?[=: ] ?|replicaof |slaveof |[)}]\.|\$\w+\.)`;

interface Renamed {
  readonly objects: readonly KubeObject[];
  /** The new names, keyed by `KIND/NAME`. */
  readonly names: ReadonlyMap<string, string>;
  /** The places where a Service's old name was left unchanged, because it may or may not be a host name there. */
  readonly mentions: readonly string[];
}

const escaped = (name: string): string => name.replaceAll('.', '\\.');

/**
 * Builds an editor that renames members and Services in a text. A name is changed only where its context shows that it
 * is a host name.
 */
function addressEditor(services: ReadonlyMap<string, string>, from: string, to: string, namespace: string) {
  const member = new RegExp(String.raw`(?<![\w.-])${escaped(from)}-(?=\d+(?![\w-])|[$%{])`, 'g');
  const afterMember = String.raw`(?<![\w.-])${escaped(to)}-(?:\d+|\$\w+|%\w)\.`;
  const rules = [...services].map(([name, other]) => ({
    name,
    other,
    host: new RegExp(
      String.raw`(?<=${BEFORE_HOST}|${afterMember})${name}(?![\w-])|(?<![\w./-])${name}(?=:\d{2,5}(?![\w.])|\.(?:${namespace}(?![\w-])|[$%{]))`,
      'gi',
    ),
    word: new RegExp(String.raw`(?<![\w./-])${name}(?![\w/-])`),
  }));
  const mentions = new Set<string>();
  const edit = (text: string, key: string, where: string): string => {
    const whole = services.get(text) ?? (text === from ? to : undefined);
    if (whole !== undefined && HOST_VARIABLE.test(key)) return whole;
    const edited = rules.reduce((all, { host, other }) => all.replace(host, other), text.replace(member, `${to}-`));
    if (rules.some(({ word }) => word.test(edited))) mentions.add(where);
    return edited;
  };
  return { edit, mentions };
}

/**
 * Returns the labels that select the workload's pods or name its application. The copy gets new values for these
 * labels, so that the copy and the source do not select each other's pods.
 */
function selectingLabels(
  objects: readonly KubeObject[],
  workload: KubeObject,
  live: readonly LabelMatcher[] | null,
): readonly (readonly [string, string])[] {
  const own: Readonly<Record<string, string>> = workload.spec.template.metadata?.labels ?? {};
  // A selector may require a label that is added to the pods at run time, such as a role. So a label that is missing
  // from the template does not rule out a match.
  const maySelect = ({ requirements }: LabelMatcher): boolean =>
    requirements.every(({ key, operator, values }) => operator !== '=' || !(key in own) || values[0] === own[key]);
  const selectors = [...objects.map(selectorOf), ...(live ?? []).filter(maySelect)];
  const keys = selectors.flatMap(({ requirements }) => requirements.map(({ key }) => key));
  const all = [own, ...objects.map(({ metadata }) => metadata.labels ?? {})].flatMap((each) => Object.entries(each));
  return [
    ...Object.entries(own).filter(([key]) => live === null || keys.includes(key)),
    ...all.filter(([key]) => key === INSTANCE_LABEL || key === 'release' || isOwnerMark(key)),
  ];
}

/**
 * Renames the objects of a backup, so that the copy can run beside its source. `live` holds the selectors of the
 * existing Services and PodDisruptionBudgets in the target namespace, or is null if those selectors are unknown.
 */
export function renamed(
  objects: readonly KubeObject[],
  to: string,
  namespace: string,
  live: readonly LabelMatcher[] | null = [],
): Renamed {
  const workload = objects.find(isWorkload)!;
  const from = workload.metadata.name ?? '';
  const inName = new RegExp(`(?<![a-z0-9])${escaped(from)}(?![a-z0-9])`);
  const other = (name: string): string => (inName.test(name) ? name.replace(inName, to) : `${to}-${name}`);
  const roleServices = objects.flatMap(({ kind, spec }) =>
    kind === 'DataPolicy' ? Object.values<string>(spec?.services ?? {}) : [],
  );
  const keys = [
    ...objects
      .filter(({ kind = '' }) => RENAMED.test(kind))
      .map(({ kind, metadata }) => [kind, metadata.name ?? ''] as const),
    ...[...roleServices, workload.spec.serviceName || []].flat().map((name: string) => ['Service', name] as const),
  ];
  const names = new Map(keys.map(([kind, name]) => [`${kind}/${name}`, other(name)]));
  const nameOf = (kind: string | undefined, name: unknown): unknown => names.get(`${kind}/${name}`) ?? name;
  const labels = new Map(
    selectingLabels(objects, workload, live).map(([key, value]) => [
      `${key}=${value}`,
      other(value).slice(0, 63).replace(/\W+$/, ''),
    ]),
  );
  const labelOf = (key: string, value: unknown): unknown =>
    key === 'statefulset.kubernetes.io/pod-name' ? other(String(value)) : (labels.get(`${key}=${value}`) ?? value);

  const rewrite = (value: unknown, field: string): unknown => {
    if (Array.isArray(value)) return value.map((each) => rewrite(each, field));
    if (!isRecord(value)) return field === 'serviceName' ? nameOf('Service', value) : value;
    const mapped = (map: (key: string, each: unknown) => unknown) =>
      Object.fromEntries(Object.entries(value).map(([key, each]) => [key, map(key, each)]));
    if (field === 'matchExpressions' && Array.isArray(value.values))
      return { ...value, values: value.values.map((each) => labelOf(String(value.key), each)) };
    if (field === 'services') return mapped((_, each) => nameOf('Service', each));
    if (field === 'annotations') return value;
    const [kind, nameField] =
      field === 'secret' ? ['Secret', 'secretName' in value ? 'secretName' : 'name'] : (REFERENCES[field] ?? []);
    const hasLabels = ['labels', 'matchLabels', 'selector'].includes(field);
    return mapped((key, each) => {
      if (key === nameField) return nameOf(kind, each);
      return hasLabels && typeof each === 'string' ? labelOf(key, each) : rewrite(each, key);
    });
  };

  const services = new Map(keys.filter(([kind]) => kind === 'Service').map(([, name]) => [name, other(name)]));
  const { edit, mentions } = addressEditor(services, from, to, namespace);
  const copies = objects.map((object): KubeObject => {
    if (!RENAMED.test(object.kind ?? '')) return object;
    const { metadata, spec, ...rest } = withTexts(object, edit);
    const name = nameOf(object.kind, metadata.name);
    // The copy's policy must not govern other StatefulSets, and the copy cannot reuse the source's node ports.
    // Nor does it get standbys, or commits that wait for them.
    const { sets: _, failover: ___, healthCheckNodePort: __, ports, ...own } = spec ?? {};
    const free = ports && { ports: (ports as object[]).map((port) => ({ ...port, nodePort: undefined })) };
    const named = object.kind === 'DataPolicy' ? to : name;
    return {
      ...rest,
      metadata: { ...(rewrite(disowned(metadata), '') as object), name: named },
      ...(spec && { spec: rewrite({ ...own, ...free }, '') }),
    } as KubeObject;
  });
  return { objects: copies, names, mentions: [...mentions] };
}
