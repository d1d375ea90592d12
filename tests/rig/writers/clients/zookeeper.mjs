// Each number is a znode below the root.
import { once } from 'node:events';
import zookeeper from 'node-zookeeper-client';

const TIMEOUT_MS = 3000;

async function open(host) {
  const client = zookeeper.createClient(`${host}:2181`, { sessionTimeout: 10_000 });
  const close = () => client.close();
  const call = (method, ...args) =>
    new Promise((resolve, reject) => {
      setTimeout(reject, TIMEOUT_MS, new Error('timed out'));
      client[method](...args, (error, ...results) => (error ? reject(new Error(`${error}`)) : resolve(results)));
    });
  client.connect();
  await once(client, 'connected', { signal: AbortSignal.timeout(TIMEOUT_MS) }).catch((error) => {
    close();
    throw error;
  });
  return { call, close };
}

let turn = 0;
const HOSTS = process.env.HOSTS?.split(',') ?? [0, 1, 2].map((n) => `zookeeper-${n}.zookeeper`);
const anyHost = () => HOSTS[turn++ % HOSTS.length];
let current;

export async function write(n) {
  const used = current ?? (await open(anyHost()));
  current = undefined;
  await used.call('create', `/number-${n}`).catch((error) => {
    used.close();
    throw error;
  });
  current = used;
}

async function at(host, use) {
  const { call, close } = await open(host);
  return use(call).finally(close);
}

export const children = (host, path) => at(host, async (call) => (await call('getChildren', path))[0]);
export const readAll = async (host = anyHost()) =>
  (await children(host, '/')).flatMap((name) => /^number-(\d+)$/.exec(name)?.[1] ?? []);

/** Creates a znode that can only be read. */
export const create = (host, path, hex) =>
  at(host, (call) => call('create', path, Buffer.from(hex, 'hex'), zookeeper.ACL.READ_ACL_UNSAFE));

/** A znode's data, ACL and metadata. */
export const describe = (host, path) => at(host, (call) => Promise.all([call('getData', path), call('getACL', path)]));
