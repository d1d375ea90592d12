import { request } from 'node:https';

const { HOST, CERT, KEY, PASSWORD } = process.env;
let token;

/** etcd's JSON gateway. Each request makes a new connection, and so finds the members that run. */
const post = (path, body) =>
  new Promise((resolve, reject) => {
    const options = { method: 'POST', cert: CERT, key: KEY, ca: CERT, agent: false, timeout: 8000 };
    const headers = token === undefined ? {} : { authorization: token };
    const sent = request(`https://${HOST}:2379/v3/${path}`, { ...options, headers }, async (response) => {
      const text = Buffer.concat(await response.toArray().catch(() => [])).toString();
      if (response.statusCode === 200 && response.complete) resolve(JSON.parse(text));
      else reject(new Error(text));
    });
    sent.on('timeout', () => sent.destroy(new Error('timed out')));
    sent.on('error', reject).end(JSON.stringify(body));
  });

async function loggedIn(path, body) {
  try {
    token ??= (await post('auth/authenticate', { name: 'root', password: PASSWORD })).token;
    return await post(path, body);
  } catch (error) {
    token = undefined;
    throw error;
  }
}

export const write = (n) => loggedIn('kv/put', { key: btoa(`n/${n}`), value: btoa(String(n)) });

export const readAll = async () =>
  (await loggedIn('kv/range', { key: btoa('n/'), range_end: btoa('n0') })).kvs.map(({ value }) => atob(value));
