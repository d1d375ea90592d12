import { jsonSyntaxError } from '../../schema/parse-json-errors.ts';
import { badRequest, type StatusError } from '../../schema/status.ts';

/** Where the next page of a list begins. */
interface ContinueToken {
  readonly revision: number;
  /** The key, relative to the collection's prefix, after which the next page starts. */
  readonly after: string;
  /** When the first page was served, in seconds since the epoch. Omitted if the token does not expire. */
  readonly begunAt?: number | undefined;
}

const VERSION = 'meta.k8s.io/v1';
const REFUSAL = 'invalid continue token: continue key is not valid';

export function encodeToken(token: ContinueToken): string {
  const json = JSON.stringify({ v: VERSION, rv: token.revision, start: `${token.after}\0`, at: token.begunAt });
  return Buffer.from(json).toString('base64url');
}

/**
 * Returns the offset at which Go's unpadded base64url decoder would fail, or -1 if the text is valid. Upstream's error
 * message for a corrupt token includes this offset.
 */
function corruptAt(text: string): number {
  const odd = text.search(/[^A-Za-z0-9_-]/);
  if (odd >= 0) return odd;
  return text.length % 4 === 1 ? text.length - 1 : -1;
}

/** Whether a key has an empty, `.` or `..` segment. Such a key is not canonical, and could escape the collection. */
function isUnclean(key: string): boolean {
  const parts = key.replace(/^\//, '').split('/');
  return parts.some((part) => part === '' || part === '.' || part === '..');
}

/**
 * Decodes a client's `continue` parameter (k8s.io/apiserver pkg/storage/continue.go).
 * @throws StatusError BadRequest, with upstream's messages
 */
export function decodeToken(text: string): ContinueToken {
  const refuse = (why: string): StatusError => badRequest(`${REFUSAL}: ${why}`);
  const corrupt = corruptAt(text);
  if (corrupt >= 0) throw refuse(`illegal base64 data at input byte ${corrupt}`);
  const decoded = Buffer.from(text, 'base64url').toString('utf8');
  let json: { v?: unknown; rv?: unknown; start?: unknown; at?: unknown } | null;
  try {
    json = JSON.parse(decoded);
  } catch {
    throw refuse(jsonSyntaxError(decoded));
  }
  const { v: version = '', rv: revision = 0, start = '' } = json ?? {};
  if (version !== VERSION) throw refuse(`server does not recognize this encoded version ${String(version)}`);
  if (typeof revision !== 'number' || revision === 0) {
    throw refuse(`incorrect encoded start resourceVersion (version ${VERSION})`);
  }
  if (typeof start !== 'string' || start === '') throw refuse(`encoded start key empty (version ${VERSION})`);
  if (isUnclean(start)) throw refuse(start);
  const begunAt = json?.at;
  return { revision, after: start.replace(/\0$/, ''), ...(typeof begunAt === 'number' ? { begunAt } : {}) };
}
