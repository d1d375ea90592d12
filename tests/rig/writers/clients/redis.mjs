// A write counts as soon as the master acknowledges it, without WAIT. That is the stricter test: a failover may lose such a write.
import Redis from 'ioredis';

const { CLUSTER, HOST, SENTINELS, PEM, LOGIN: username, PASSWORD: password } = process.env;
// PEM has a key and its self-signed certificate, which names no host.
const tls = PEM && { key: PEM, cert: PEM, ca: PEM, checkServerIdentity() {} };
const options = { username, password, tls, commandTimeout: 5000, connectTimeout: 2000 };
const sentinels = SENTINELS?.split(',').map((host) => ({ host, port: 26379 }));
const bySentinel = {
  name: 'main',
  sentinels,
  sentinelUsername: username,
  sentinelPassword: password,
  sentinelCommandTimeout: 3000,
  sentinelTLS: tls,
  enableTLSForSentinelMode: Boolean(tls),
};
// An idle writer may start before its cluster is formed.
const redis = CLUSTER
  ? new Redis.Cluster([{ host: CLUSTER }], { redisOptions: options, slotsRefreshTimeout: 3000, lazyConnect: true })
  : new Redis({ ...options, ...(HOST ? { host: HOST } : bySentinel) });
redis.on('error', () => {});

let highest = 0;

export async function write(n) {
  highest = n;
  await redis.set(`number:${n}`, n);
}

export async function readAll() {
  const stored = [];
  for (let from = 1; from <= highest; from += 100)
    stored.push(...(await Promise.all(Array.from({ length: 100 }, (_, i) => redis.get(`number:${from + i}`)))));
  return stored.filter((value) => value !== null);
}
