// Lucene stores binary doc values uncompressed, so each write's mark can be found in the files of a snapshot.
const hosts = process.env.HOSTS.split(',');

/** Moves on to the next node after a failure, unless the caller names a node. */
export async function api(method, path, body, host = hosts[0]) {
  try {
    const response = await fetch(`http://${host}:9200/${path}`, {
      ...{ method, headers: { 'content-type': 'application/json' }, signal: AbortSignal.timeout(10_000) },
      ...(body && { body: JSON.stringify(body) }),
    });
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
    return await response.json();
  } catch (error) {
    if (host === hosts[0]) hosts.push(hosts.shift());
    throw error;
  }
}

/** A node of another cluster lacks the alias, and so acknowledges nothing. */
export const write = (n, alias = 'numbers') =>
  api('PUT', `${alias}/_doc/${n}?require_alias=true`, { mark: btoa(`<write ${n}>`) });

export async function readAll() {
  await api('POST', 'numbers/_refresh');
  const { hits } = await api('GET', 'numbers/_search?size=10000&_source=false&allow_partial_search_results=false');
  return hits.hits.map(({ _id }) => _id);
}
