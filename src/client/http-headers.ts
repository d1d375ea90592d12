import type { Connection } from './kubeconfig.ts';

/** The headers that identify the caller. `token` overrides the connection's token. */
export function headersOf(connection: Connection, token: string | undefined): Record<string, string | string[]> {
  return { 'user-agent': 'perdure', ...authorizationOf(connection, token), ...impersonationHeaders(connection) };
}

function authorizationOf({ token, username, password = '' }: Connection, current = token): Record<string, string> {
  if (current !== undefined) return { authorization: `Bearer ${current}` };
  if (username === undefined) return {};
  return { authorization: `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}` };
}

function impersonationHeaders({ impersonate }: Connection): Record<string, string | string[]> {
  if (impersonate === undefined) return {};
  const { user, uid, groups = [], extra = {} } = impersonate;
  // Node.js writes header values as Latin-1, but the server reads them as UTF-8. Pass each UTF-8 byte as one Latin-1
  // character.
  const bytes = (text: string): string => Buffer.from(text).toString('latin1');
  const escaped = (key: string): string => encodeURIComponent(key).replaceAll('(', '%28').replaceAll(')', '%29');
  return {
    'impersonate-user': bytes(user),
    ...(uid === undefined ? {} : { 'impersonate-uid': bytes(uid) }),
    'impersonate-group': groups.map(bytes),
    ...Object.fromEntries(
      Object.entries(extra).map(([key, values]) => [`impersonate-extra-${escaped(key)}`, values.map(bytes)]),
    ),
  };
}
