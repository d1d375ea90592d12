import type { IncomingHttpHeaders } from 'node:http';

const PREFIX = 'base64url.bearer.authorization.k8s.io.';
const HEADER = 'sec-websocket-protocol';

/**
 * Extracts a bearer token from the Sec-WebSocket-Protocol header (upstream: ProtocolAuthenticator). Browsers cannot set
 * an Authorization header on a WebSocket, so they send the token as a subprotocol. The token is removed from `headers`,
 * so that the server never echoes it back. Returns undefined if there is no token, and null if it is malformed.
 */
export function takeProtocolToken(headers: IncomingHttpHeaders): string | null | undefined {
  const all = (headers[HEADER] ?? '').split(',').map((name) => name.trim());
  const tokens = all.filter((name) => name.startsWith(PREFIX));
  if (tokens.length === 0) return undefined;
  const others = all.filter((name) => name !== '' && !name.startsWith(PREFIX));
  headers[HEADER] = others.join(', ');
  const [encoded = ''] = tokens.map((name) => name.slice(PREFIX.length));
  // The client must offer a real subprotocol besides the token, because the response has to select a subprotocol.
  if (tokens.length > 1 || others.length === 0 || !/^[\w-]+$/.test(encoded)) return null;
  return Buffer.from(encoded, 'base64url').toString('utf8');
}
