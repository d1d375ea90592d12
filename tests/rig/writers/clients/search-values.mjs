// Uses the REST API directly, which is the same in Elasticsearch and OpenSearch.
const { SCHEME, SERVICE, PASSWORD } = process.env;
const headers = { 'content-type': 'application/json', authorization: `Basic ${btoa(`elastic:${PASSWORD}`)}` };
const ODD = encodeURIComponent("größe+%'&1");

export async function api(method, path, body, namespace = 'source') {
  const url = `${SCHEME}://${SERVICE}.${namespace}.svc:9200/${path}`;
  const response = await fetch(url, { method, headers, ...(body && { body: JSON.stringify(body) }) });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return response.json();
}

export const ready = () => api('GET', `_cluster/health?wait_for_nodes=${process.env.NODES}`);

export async function seed() {
  const settings = { number_of_shards: 2, number_of_replicas: 0 };
  await api('PUT', '_cluster/settings', { persistent: { 'search.max_buckets': 1234 } });
  await api('PUT', '_index_template/shop', { index_patterns: ['shop-*'], template: { settings } });
  await api('PUT', 'numbers', { settings });
  await api('PUT', ODD, { settings, aliases: { sizes: {} }, mappings: { properties: { bytes: { type: 'binary' } } } });
  await api('PUT', 'hidden', { settings: { hidden: true, number_of_replicas: 0 } });
  const bytes = Buffer.from(Array.from({ length: 256 }, (_, n) => n)).toString('base64');
  for (const index of [ODD, 'hidden', 'shop-closed'])
    for (const id of ['a/b c', '😀', 'gone'])
      await api('PUT', `${index}/_doc/${encodeURIComponent(id)}?routing=r`, { bytes, text: 'a\0\n"\\😀', none: null });
  await api('DELETE', `${ODD}/_doc/gone?routing=r`);
}

async function hits(index, namespace) {
  await api('POST', `${index}/_refresh`, undefined, namespace);
  const path = `${index}/_search?size=10000&version=true&allow_partial_search_results=false`;
  return (await api('GET', path, undefined, namespace)).hits.hits.sort((a, b) => (a._id < b._id ? -1 : 1));
}

export async function dump(namespace) {
  const get = (path) => api('GET', path, undefined, namespace);
  await api('POST', 'shop-closed/_open', undefined, namespace);
  const documents = await Promise.all(['sizes', 'hidden', 'shop-closed'].map((index) => hits(index, namespace)));
  await api('POST', 'shop-closed/_close', undefined, namespace);
  return [documents, await get('sizes/_mapping'), await get('_index_template/shop'), await get('_cluster/settings')];
}

export const write = (n, namespace) => api('PUT', `numbers/_doc/${n}`, { n }, namespace);
export const readAll = async (namespace) => (await hits('numbers', namespace)).map(({ _source }) => _source.n);
