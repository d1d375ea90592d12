import { Readable } from 'node:stream';
import { type Bucket, ObjectExists } from '../../../src/operations/backup/stores/bucket.ts';
import { ObjectLocked, ObjectMissing } from '../../../src/operations/backup/stores/store.ts';

/** A versioned bucket for small objects, with two items on a page. It locks each object for `lockMs`. */
export function memoryBucket(now: () => number, lockMs = 0, Refusal = ObjectLocked) {
  const all = [];
  const refused: string[] = [];
  const find = ({ key, version = undefined }) =>
    all.find((each) => each.key === key && (version ? each.version === version : each.isCurrent));
  const page = (items, token = '0') => ({
    items: items.slice(+token, +token + 2),
    next: +token + 2 < items.length ? `${+token + 2}` : undefined,
  });
  const below = (prefix: string) => all.filter(({ key }) => key.startsWith(prefix));
  function end(key: string): void {
    const current = find({ key });
    if (current?.since + lockMs > now() && refused.push(key)) throw new Refusal(`${key}: refused`);
    Object.assign(current ?? {}, { isCurrent: false, until: now() });
  }
  const head = async (object) => find(object) ?? Promise.reject(new ObjectMissing(`${object.key}: missing`));
  const bucket: Bucket = {
    address: 'gs://b',
    keys: async (prefix, token) =>
      page(
        below(prefix)
          .flatMap(({ key, isCurrent }) => (isCurrent ? key : []))
          .sort(),
        token,
      ),
    versions: async (prefix, token) => page(below(prefix), token),
    head,
    get: (object) => head(object).then((found) => ({ ...found, body: Readable.from([found.body]) })),
    async put(key, body, upload) {
      if (upload && find({ key })) throw new ObjectExists(key);
      end(key);
      all.unshift({ key, body, upload, bytes: body.length, version: `v${all.length}`, since: now(), isCurrent: true });
    },
    delete: async (key) => end(key),
  };
  return { bucket, refused };
}
