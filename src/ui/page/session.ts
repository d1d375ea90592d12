// The token is kept in the storage of this origin, port included, so that other tabs have it and other servers do not.
const KEY = 'perdure-token';

/** Trades the one-time code in the address for the token, and removes it from the address. True if that succeeded. */
export async function signIn(): Promise<boolean> {
  const code = /^#code=([\w-]+)$/.exec(location.hash)?.[1];
  if (code === undefined) return false;
  history.replaceState(null, '', location.pathname + location.search);
  const request = { method: 'POST', headers: { authorization: `Bearer ${code}` } };
  const response = await fetch('/api/session', request).catch(() => undefined);
  if (response?.ok) localStorage.setItem(KEY, (await response.json()).token);
  return response?.ok === true;
}

export class Refusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** @throws Refusal if the server responds with an error */
export async function request(path: string, signal: AbortSignal): Promise<Response> {
  const headers = { authorization: `Bearer ${localStorage.getItem(KEY) ?? ''}` };
  const response = await fetch(path, { headers, signal });
  if (response.ok) return response;
  throw new Refusal(response.status, (await response.json()).message);
}
