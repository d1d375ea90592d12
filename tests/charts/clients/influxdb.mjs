async function post(path, body) {
  const url = `http://${process.env.HOST}:8086/${path}?db=trial`;
  const response = await fetch(url, { method: 'POST', body, signal: AbortSignal.timeout(5000) });
  if (!response.ok) throw new Error(await response.text());
  return response;
}

const query = async (q) => (await post('query', new URLSearchParams({ q }))).json();

await query('CREATE DATABASE trial');

export const write = (n) => post('write', `numbers n=${n}i ${n}`);

export const readAll = async () =>
  (await query('SELECT n FROM numbers')).results[0].series?.[0].values.map(([, n]) => n) ?? [];
