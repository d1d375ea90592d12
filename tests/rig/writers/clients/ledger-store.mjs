// A follower redirects a write to the leader.
const hosts = process.env.HOSTS.split(',');

async function call(host, query, options) {
  const response = await fetch(`http://${host}:8080/entries${query}`, {
    ...options,
    signal: AbortSignal.timeout(8000),
  });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

export const write = (n) =>
  call(hosts[0], '', { method: 'POST', body: `${n}` }).catch((error) => {
    hosts.push(hosts.shift());
    throw error;
  });

export async function readAll(host = hosts[0], from = 1) {
  const { entries } = await call(host, `?from=${from}`);
  return entries.length < 1000 ? entries : [...entries, ...(await readAll(host, from + entries.length))];
}
