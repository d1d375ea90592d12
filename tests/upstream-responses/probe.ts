import { KINDS } from '../../src/api/index.ts';
import { fnv32a } from '../../src/base/hash.ts';
import { applyMergePatch } from '../../src/schema/patch/merge-patch.ts';
import type { Connection, HttpResponse, Json } from '../../tools/differential/api/connection.ts';
import { seedsOf } from '../../tools/differential/api/seeds.ts';

/** The creation of an object, and optionally one more request about it. The last response counts. */
export interface Probe {
  readonly kind: string;
  /** A merge patch of the smallest valid object of the kind. */
  readonly with?: object;
  /** `METHOD path`. A path that does not start with `//` follows that of the object. PATCH is a merge patch. */
  readonly request?: string;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  /** The dotted path of a value to compare in a successful response. */
  readonly show?: string;
}

function summarize({ code, body, warnings }: HttpResponse, show?: string): object {
  const json: Json = body[0] === 0x7b ? JSON.parse(body.toString()) : {};
  const causes = new Set<string>(json.details?.causes?.map(({ field, reason }: Json) => `${field} ${reason}`));
  return {
    code,
    ...(json.reason ? { reason: json.reason } : {}),
    ...(causes.size > 0 ? { causes: [...causes].sort() } : {}),
    ...(warnings.length > 0 ? { warnings } : {}),
    ...(show === undefined ? {} : { [show]: show.split('.').reduce((value, key) => value?.[key], json) ?? null }),
  };
}

export async function perform(connection: Connection, title: string, probe: Probe): Promise<object> {
  const { kind, request, body, show } = probe;
  const { group, version, plural, namespaced } = KINDS.find(
    (each) => each.kind === kind && each.secondVersion === undefined,
  )!;
  const apiVersion = group === '' ? version : `${group}/${version}`;
  const collection = `/${group === '' ? 'api' : 'apis'}/${apiVersion}${namespaced ? '/namespaces/default' : ''}/${plural}`;
  const seed = JSON.parse(JSON.stringify(seedsOf({ apiVersion, kind })[0]).replaceAll('$namespace', 'default'));
  const object: Json = applyMergePatch(
    { ...seed, apiVersion, kind, metadata: { name: `p${fnv32a(title)}` } },
    probe.with ?? {},
  );
  const created = await connection.write('POST', collection, object);
  if (request === undefined) return summarize(created, show);
  if (created.code !== 201) throw new Error(created.body.toString());
  const [method = '', rest = ''] = request.split(' ');
  const path = rest.startsWith('//')
    ? rest.slice(1).replace('$name', object.metadata.name)
    : `${collection}/${object.metadata.name}${rest}`;
  const headers = { 'content-type': `application/${method === 'PATCH' ? 'merge-patch+' : ''}json`, ...probe.headers };
  return summarize(await connection.send({ method, path, headers, body: JSON.stringify(body) }), show);
}
