const { URL: url, PASSWORD } = process.env;
const headers = { 'content-type': 'application/json', authorization: `Basic ${btoa(`elastic:${PASSWORD}`)}` };

async function api(method, path, body) {
  const request = { method, headers, body: JSON.stringify(body), signal: AbortSignal.timeout(30_000) };
  const response = await fetch(`${url}/${path}`, request);
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

// With three shards, every node has data to give up in a scale-down.
await api('PUT', '_index_template/numbers', {
  index_patterns: ['numbers'],
  template: { settings: { number_of_shards: 3, max_result_window: 100_000 } },
});

export const write = (n) => api('PUT', `numbers/_doc/${n}`, { n });

export async function readAll() {
  await api('POST', 'numbers/_refresh');
  const { hits } = await api('GET', 'numbers/_search?size=100000&allow_partial_search_results=false');
  return hits.hits.map(({ _source }) => _source.n);
}
