import { createHash, randomBytes } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';

export const LOOPBACK = '127.0.0.1';

/**
 * The Content Security Policy. The page may not be framed, contact other hosts, run inline code, or parse strings as
 * HTML (Trusted Types).
 */
const CONTENT_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  "trusted-types 'none'",
].join('; ');

export const SAFETY_HEADERS = {
  'content-security-policy': CONTENT_POLICY,
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'cache-control': 'no-store',
} as const;

/**
 * Accepts a request only if its Host header names this server, and its Origin does too or is absent. This blocks other
 * web sites. They can make a browser send requests to loopback, directly or through DNS rebinding, but they cannot
 * forge these headers.
 */
export function isOwnRequest({ host, origin }: IncomingHttpHeaders, port: number): boolean {
  const isOwnHost = host === `${LOOPBACK}:${port}` || host === `localhost:${port}`;
  return isOwnHost && (origin === undefined || origin === `http://${host}`);
}

const newSecret = (): string => randomBytes(24).toString('base64url');
/** Hashes a secret. Only hashes are compared, so the duration of a comparison reveals nothing about the secret. */
const digest = (secret: string): string => createHash('sha256').update(secret).digest('hex');
const bearerOf = ({ authorization = '' }: IncomingHttpHeaders): string =>
  /^Bearer (\S+)$/.exec(authorization)?.[1] ?? '';

/**
 * Manages one-time sign-in codes and the token that they are exchanged for. The token is valid until the process ends.
 */
export class Access {
  readonly #token = newSecret();
  readonly #codes = new Set<string>();

  newCode(): string {
    const code = newSecret();
    this.#codes.add(digest(code));
    return code;
  }

  /** Returns the token if the request carries an unused sign-in code. */
  redeem(headers: IncomingHttpHeaders): string | undefined {
    return this.#codes.delete(digest(bearerOf(headers))) ? this.#token : undefined;
  }

  /**
   * Whether the request has the token in its Authorization header. Cookies are not used because they ignore ports: the
   * browser would send them to every server on 127.0.0.1, including a pod's node port.
   */
  allows(headers: IncomingHttpHeaders): boolean {
    return digest(bearerOf(headers)) === digest(this.#token);
  }
}
