// The storage key of the token that authenticates this page to the UI server. localStorage is specific to the origin,
// including the port, so other tabs of this UI can read the token, but pages from other servers cannot.
const KEY = 'perdure-token';

/** Exchanges the one-time code in the URL for the token, and removes the code from the URL. Returns true on success. */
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

/** Sends an authenticated GET request to the UI server. Throws Refusal if the server responds with an error. */
export async function request(path: string, signal: AbortSignal): Promise<Response> {
  const headers = { authorization: `Bearer ${localStorage.getItem(KEY) ?? ''}` };
  const response = await fetch(path, { headers, signal });
  if (response.ok) return response;
  throw new Refusal(response.status, (await response.json()).message);
}
