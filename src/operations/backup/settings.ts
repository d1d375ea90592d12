// Reads the configuration in a backup's manifests as lines of text, so that a restore can search it for addresses.

import type { KubeObject } from '../../schema/object.ts';
import { OperationError } from '../base/context.ts';
import { isWorkload } from '../workload/workload.ts';
import { withTexts } from './apart.ts';

export interface Setting {
  readonly line: string;
  /** The line before its variables were expanded. */
  readonly written: string;
  readonly where: string;
}

type Definition = readonly [name: string, value: string];

/** Matches `$NAME`, `$(NAME)`, `${NAME}` and `${NAME:-default}`. */
const REFERENCE = /\$(?:(\w+)|\((\w+)\)|\{(\w+)(?::?[-=]([^{}]*))?\})/g;
const ASSIGNMENT = /(?<![\w.-])(?=(\w+)=([^\s;]{1,1000}))/g;
/** A variable with a longer value is not expanded. This limits the growth of nested variables. */
const MAX_VALUE = 1000;
const MAX_NESTING = 8;
const MAX_EXPANSION_MB = 32;
/** Matches the shell command that reads the pod's own namespace. */
const OWN_NAMESPACE = /\$\((?:cat |<) ?\S{1,60}\/serviceaccount\/namespace"?\)/g;
/** Matches a line continuation in a list of values, as in a Java properties file. */
const CONTINUATION = /(?<=[=,])\\\r?\n[ \t]*/g;

/** Returns each line of the objects' configuration as `key=line`, except for comments. */
export function linesOf(objects: readonly KubeObject[]): readonly Omit<Setting, 'written'>[] {
  const settings: Omit<Setting, 'written'>[] = [];
  const collect = (text: string, key: string, where: string): string => {
    const uncommented = text.split('\n').filter((each) => !/^\s*#/.test(each));
    for (const line of uncommented.join('\n').replace(CONTINUATION, '').split('\n'))
      settings.push({ line: `${key}=${line.replaceAll('kubernetes.default', '')}`, where });
    return text;
  };
  for (const object of objects) withTexts(object, collect);
  return settings;
}

/** The environment variables that a workload's first pod gets from its own fields, ConfigMaps and Secrets. */
function indirectVariables(workload: KubeObject, objects: readonly KubeObject[], namespace: string): Definition[] {
  const { metadata, spec } = workload.spec.template;
  const pod = `${workload.metadata.name}-0`;
  function entriesOf(kind: string, reference?: { readonly name: string; readonly key?: string }): Definition[] {
    const data = objects.find((each) => each.kind === kind && each.metadata.name === reference?.name)?.data ?? {};
    const keys = reference?.key === undefined ? Object.keys(data) : [reference.key];
    return keys
      .filter((key) => Object.hasOwn(data, key))
      .map((key) => [key, kind === 'Secret' ? atob(data[key]) : data[key]]);
  }
  function fieldAt(path = ''): string | undefined {
    const [, field = '', key = ''] = /^metadata\.(\w+)(?:\['(.*)'\])?$/.exec(path) ?? [];
    return field === 'name' ? pod : field === 'namespace' ? namespace : metadata?.[field]?.[key];
  }
  const variables: Definition[] = [['HOSTNAME', pod]];
  for (const { env = [], envFrom = [] } of [...(spec.initContainers ?? []), ...spec.containers]) {
    for (const { name, valueFrom = {} } of env) {
      const { fieldRef, configMapKeyRef, secretKeyRef } = valueFrom;
      const [entry] = [...entriesOf('ConfigMap', configMapKeyRef), ...entriesOf('Secret', secretKeyRef)];
      const value = entry?.[1] ?? fieldAt(fieldRef?.fieldPath);
      if (value !== undefined) variables.push([name, value.trim()]);
    }
    for (const { prefix = '', configMapRef, secretRef } of envFrom)
      for (const [key, value] of [...entriesOf('ConfigMap', configMapRef), ...entriesOf('Secret', secretRef)])
        variables.push([prefix + key, value.trim()]);
  }
  return variables;
}

/**
 * Returns the configuration that a pod would see in the namespace `to`. Variables are expanded, and shell quotes inside
 * host names are removed. A variable that the manifests do not define stays as it is.
 *
 * The manifests may give one variable several values. To be safe, a value that contains the source's namespace (`from`)
 * is preferred.
 */
export function settingsOf(objects: readonly KubeObject[], from: string, to: string): readonly Setting[] {
  const settings = linesOf(objects).map(({ line, where }) => ({ line: line.replace(OWN_NAMESPACE, to), where }));
  const definitions = new Map<string, Set<string>>();
  const define = (name = '', value = ''): unknown =>
    definitions.set(name, (definitions.get(name) ?? new Set<string>()).add(value));
  for (const each of objects.filter(isWorkload).flatMap((set) => indirectVariables(set, objects, to))) define(...each);
  for (const { line } of settings)
    for (const [, name, value] of line.replace(/["']/g, '').matchAll(ASSIGNMENT)) define(name, value);

  const values = new Map<string, string | undefined>();
  function resolve(name: string, depth: number): string | undefined {
    if (values.has(name) || depth > MAX_NESTING) return values.get(name);
    const written = [...(definitions.get(name) ?? [])];
    // A value may refer to its own variable, as in `NS=${NS:-default}`. Such a reference gets the first constant value.
    values.set(
      name,
      written.find((value) => !value.includes('$')),
    );
    const candidates = written.map((value) => expand(value, depth + 1)).filter(({ length }) => length <= MAX_VALUE);
    values.set(name, candidates.find((value) => value.split(/[^\w-]/).includes(from)) ?? candidates[0]);
    return values.get(name);
  }
  let inserted = 0;
  const expand = (text: string, depth: number): string =>
    text.replace(REFERENCE, (whole, bare, round, curly, fallback) => {
      const value = resolve(bare ?? round ?? curly, depth) ?? whole;
      inserted += value.length;
      if (inserted > MAX_EXPANSION_MB * 1e6)
        throw new OperationError(
          `the manifests' variables expand to more than ${MAX_EXPANSION_MB} MB, so their addresses cannot be checked`,
        );
      const mayBeEmpty = value === '' || value.startsWith('$');
      return mayBeEmpty ? (fallback ?? value) : value;
    });
  return settings.map(({ line, where }) => ({
    where,
    written: line,
    line: line.includes('$') ? expand(line, 0).replace(/["']{0,2}\.["']{0,2}/g, '.') : line,
  }));
}
