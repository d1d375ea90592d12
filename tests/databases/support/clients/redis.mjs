// A write counts as soon as the master acknowledges it, without WAIT. That is the stricter test: a failover may lose such a write.
import Redis from 'ioredis';

const { CLUSTER, SENTINELS, PASSWORD: password } = process.env;
const options = { password, commandTimeout: 5000, connectTimeout: 2000 };
const redis = CLUSTER
  ? new Redis.Cluster([{ host: CLUSTER }], { redisOptions: options, slotsRefreshTimeout: 3000 })
  : new Redis({ ...options, name: 'main', sentinels: [{ host: SENTINELS, port: 26379 }], sentinelPassword: password });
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
