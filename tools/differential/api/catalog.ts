import type { Connection, Json } from './connection.ts';
import { fieldPaths, Shapes, type StructShape } from './shapes.ts';

/** A resource or one of its subresources. */
export interface Endpoint {
  /** Empty for the resource itself. */
  readonly subresource: string;
  /** Of the request body. */
  readonly apiVersion: string;
  readonly kind: string;
  readonly verbs: readonly string[];
  /** Undefined where a request has no body, as for `log`. */
  readonly shape: StructShape | undefined;
  readonly paths: readonly (readonly string[])[];
}

export interface Resource extends Endpoint {
  readonly plural: string;
  /** `/api/v1` or `/apis/apps/v1`. */
  readonly root: string;
  readonly namespaced: boolean;
  readonly subresources: readonly Endpoint[];
}

/** Upstream responds to these by opening a connection to something else. */
const DIALS = /^componentstatuses$|\/proxy$/;

async function resourcesOf(upstream: Connection, apiVersion: string): Promise<Resource[]> {
  const root = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
  const listed: Json[] = (await upstream.getOnceServed(root)).resources.filter(({ name }: Json) => !DIALS.test(name));
  const shapes = new Shapes(await upstream.getOnceServed(`/openapi/v3${root}`));
  const [ownVersion = '', ownGroup = ''] = apiVersion.split('/').reverse();
  const endpoint = ({ name, kind, verbs, group = ownGroup, version = ownVersion }: Json): Endpoint => {
    const shape = shapes.ofKind(group, version, kind);
    return {
      subresource: name.split('/')[1] ?? '',
      apiVersion: group === '' ? version : `${group}/${version}`,
      kind,
      verbs,
      shape,
      paths: shape === undefined ? [] : fieldPaths(shape),
    };
  };
  return listed
    .filter(({ name }) => !name.includes('/'))
    .sort((a, b) => a.name.localeCompare(b.name))
    .map((main) => ({
      ...endpoint(main),
      plural: main.name,
      root,
      namespaced: main.namespaced,
      subresources: listed
        .filter(({ name }) => name.startsWith(`${main.name}/`))
        .sort((a, b) => a.name.localeCompare(b.name))
        .map(endpoint),
    }));
}

/** Everything that upstream serves, from its own discovery and OpenAPI documents: Perdure has no say in what is tested. */
export async function readCatalog(upstream: Connection): Promise<Resource[]> {
  const { groups } = await upstream.getOnceServed('/apis');
  const versions: string[] = groups.flatMap((group: Json) => group.versions.map((each: Json) => each.groupVersion));
  const resources: Resource[] = [];
  for (const apiVersion of ['v1', ...versions.sort()]) resources.push(...(await resourcesOf(upstream, apiVersion)));
  return resources;
}
