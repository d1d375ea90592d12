// What can happen to a store: failing writes, damage, and the backups of namesakes.
import { parse, stringify } from 'yaml';
import { decrypt } from '../../../src/operations/backup/age/decrypt.ts';
import { readKeys } from '../../../src/operations/backup/age/keys.ts';
import { nameAt } from '../../../src/operations/backup/description.ts';
import { timeText } from './model.ts';

export const NAMESAKE = 'ffffffff-0000-0000-0000-00000000000';

/** The store as one process sees it. `beforeWrite` may throw, or never return. */
export function viewOf(store, beforeWrite) {
  const guarded =
    (write) =>
    async (...args) => {
      await beforeWrite();
      return write(...args);
    };
  const own = (names) => Object.fromEntries(names.map((name) => [name, store[name].bind(store)]));
  return {
    prefersPlain: true,
    ...own(['address', 'list', 'read', 'sizeOf']),
    replace: guarded(store.replace.bind(store)),
    remove: guarded(store.remove.bind(store)),
    async begin(name) {
      const draft = await store.begin(name);
      return { ...draft, write: guarded(draft.write), finish: guarded(draft.finish) };
    },
  };
}

export async function textOf(stored) {
  let text = '';
  for await (const chunk of stored.data()) text += chunk;
  return text;
}

export const namesIn = ({ files }, pattern) =>
  [...files.keys()]
    .filter((path) => pattern.test(path) && path.endsWith('/backup.yaml'))
    .map((path) => path.split('/')[0]);

const dataPathOf = ({ files }, name) => `${name}/data${files.has(`${name}/manifests.yaml.age`) ? '.age' : ''}`;

/** Truncates the data of a backup or log piece, or deletes its data or description. Returns its name. */
export function damage(store, pick) {
  const names = namesIn(store, /^(db-\d|log\.)/).filter((name) => store.files.has(dataPathOf(store, name)));
  const name = names[(pick >> 2) % names.length];
  if (name === undefined) return;
  const data = dataPathOf(store, name);
  if (pick % 4 < 2) store.files.set(data, store.files.get(data).subarray(1));
  else store.files.delete(pick % 4 === 2 ? data : `${name}/backup.yaml`);
  return name;
}

/** Returns a function that undoes it. */
export function rot(store, name) {
  const path = dataPathOf(store, name);
  const bytes = store.files.get(path);
  store.files.set(path, Buffer.concat([bytes.subarray(0, -1), Buffer.of(bytes.at(-1) === 32 ? 10 : 32)]));
  return () => store.files.has(path) && store.files.set(path, bytes);
}

/** Adds a backup of a workload with the same name in another namespace, or in another cluster. */
export function addNamesake(store, now, isInOtherCluster) {
  const [original] = namesIn(store, /^db-\d/);
  if (original === undefined) return;
  const time = timeText(now).replace(/\.\d+/, '');
  const name = nameAt('db', time);
  for (const [path, bytes] of [...store.files])
    if (path.startsWith(`${original}/`)) store.files.set(path.replace(original, name), bytes);
  const fields = {
    name,
    uid: NAMESAKE + Number(isInOtherCluster),
    holdsUntil: time,
    endedAt: time,
    ...(isInOtherCluster ? { cluster: 'other' } : { namespace: 'staging' }),
  };
  const text = String(store.files.get(`${name}/backup.yaml`));
  const forged = text.replace(/^ {2}(\w+): .*/gm, (old, field) =>
    field in fields ? `  ${field}: "${fields[field]}"` : old,
  );
  store.files.set(`${name}/backup.yaml`, Buffer.from(forged));
  return name;
}

/** Adds the first backup of a workload that another cluster has just restored from `source`. */
export function addReplacement(store, now, source) {
  const name = addNamesake(store, now, true);
  const backup = parse(String(store.files.get(`${name}/backup.yaml`)));
  const origin = source.status.lineage?.origins[source.spec.uid] ?? source.spec.uid;
  // The copied backup may have lost its data.
  store.files.set(dataPathOf(store, name), Buffer.from('{}'));
  backup.metadata.namespace = source.metadata.namespace;
  backup.spec.uid = `${NAMESAKE}2`;
  backup.status.lineage = { restoredAt: backup.status.holdsUntil, origins: { [backup.spec.uid]: origin } };
  store.files.set(`${name}/backup.yaml`, Buffer.from(stringify(backup)));
  return name;
}

const opened = new WeakMap();

/** Empty if the file is damaged. */
async function plainTextOf(bytes, keyFile) {
  let text = '';
  try {
    for await (const chunk of decrypt(
      (async function* () {
        yield bytes;
      })(),
      readKeys(keyFile).identities,
    ))
      text += chunk;
  } catch {}
  return text;
}

/** The rows in the complete backups and log pieces. */
export async function rowsIn(store, keyFile, except) {
  const files = namesIn(store, /^(db-\d|log\.)/)
    .filter((name) => !except.includes(name))
    .filter((name) => !String(store.files.get(`${name}/backup.yaml`)).includes(NAMESAKE))
    .map((name) => store.files.get(dataPathOf(store, name)) ?? Buffer.alloc(0));
  for (const bytes of keyFile ? files : [])
    if (!opened.has(bytes)) opened.set(bytes, await plainTextOf(bytes, keyFile));
  const texts = files.map((bytes) => opened.get(bytes) ?? bytes);
  const lists = [...texts.join().matchAll(/"rows?":\[?(\d+(?:,\d+)*)/g)];
  return new Set(lists.flatMap(([, rows]) => rows.split(',').map(Number)));
}
