import type { KindDefinition } from '../schema/kind.ts';
import { structOf } from '../schema/structure.ts';
import type { StructInfo } from '../schema/types.ts';

/** The input of `defineKind`. It omits `struct`, because `defineKind` looks up the kind's fields by `structName`. */
type KindSource = Omit<KindDefinition, 'struct'> & {
  /** The OpenAPI definition name. By default it is derived from the group, version and kind. */
  readonly structName?: string;
};

const PACKAGES: Readonly<Record<string, string>> = {
  'apiextensions.k8s.io': 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions',
  'apiregistration.k8s.io': 'io.k8s.kube-aggregator.pkg.apis.apiregistration',
};

/** OpenAPI definition name of a kind: `io.k8s.api.<first part of the group>.<version>.<kind>`. */
function structNameOf(group: string, version: string, kind: string): string {
  const folder = PACKAGES[group] ?? `io.k8s.api.${group === '' ? 'core' : group.split('.')[0]}`;
  return `${folder}.${version}.${kind}`;
}

/** Provides a kind's `struct` (the description of its fields) through a getter, so that it is not built at startup. */
class Structured {
  readonly #name: string;

  constructor(name: string) {
    this.#name = name;
  }

  get struct(): StructInfo {
    return structOf(this.#name);
  }
}

/** Creates a KindDefinition whose `struct` is built on first use. */
export function defineKind(source: KindSource): KindDefinition {
  const { structName, ...rest } = source;
  return Object.assign(new Structured(structName ?? structNameOf(source.group, source.version, source.kind)), rest);
}

/** Defines a kind that has no custom behaviour. `rest` overrides the defaults. */
export function genericKind(
  groupVersion: string,
  kind: string,
  plural: string,
  namespaced: boolean,
  rest: Partial<KindSource> = {},
): KindDefinition {
  const slash = groupVersion.indexOf('/');
  const group = slash < 0 ? '' : groupVersion.slice(0, slash);
  return defineKind({ group, version: groupVersion.slice(slash + 1), kind, plural, namespaced, ...rest });
}
