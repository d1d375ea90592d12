// A pod must not get this process's token. Google's Security Token Service exchanges it for one that can only read one
// object (a "credential access boundary"). Unlike a signed URL, that needs neither a key nor a service account.
import { json } from 'node:stream/consumers';
import type { Environment } from '../../../../client/http-proxy-url.ts';
import { agentFor, endpointIn, withPublicCas } from '../connection.ts';
import type { Call } from '../retries.ts';
import type { Tokens } from './credentials.ts';
import { send } from './requests.ts';

const ACCESS_TOKEN = 'urn:ietf:params:oauth:token-type:access_token';

export type NarrowTokens = (key: string) => Promise<string>;

function exchangeForm(bucket: string, key: string, token: string): string {
  const resource = `projects/_/buckets/${bucket}`;
  const rule = {
    availableResource: `//storage.googleapis.com/${resource}`,
    availablePermissions: ['inRole:roles/storage.objectViewer'],
    availabilityCondition: { expression: `resource.name == ${JSON.stringify(`${resource}/objects/${key}`)}` },
  };
  return new URLSearchParams({
    grant_type: 'urn:ietf:params:oauth:grant-type:token-exchange',
    requested_token_type: ACCESS_TOKEN,
    subject_token_type: ACCESS_TOKEN,
    subject_token: token,
    options: JSON.stringify({ accessBoundary: { accessBoundaryRules: [rule] } }),
  }).toString();
}

export function narrowTokens(
  bucket: string,
  env: Environment,
  ca: string | undefined,
  tokens: Tokens,
  call: Call,
): NarrowTokens {
  // The token for another endpoint must not be sent to Google unasked.
  const endpoint =
    endpointIn(env, 'PERDURE_GCS_STS_ENDPOINT') ??
    (env.PERDURE_GCS_ENDPOINT ? undefined : 'https://sts.googleapis.com');
  if (endpoint === undefined)
    return () =>
      Promise.reject(
        new Error('with PERDURE_GCS_ENDPOINT, a pod can read only if PERDURE_GCS_STS_ENDPOINT is set too'),
      );
  const agent = agentFor(endpoint, withPublicCas(ca), env);
  const request = {
    url: `${endpoint}/v1/token`,
    method: 'POST',
    headers: { 'content-type': 'application/x-www-form-urlencoded' },
  };
  let last: { readonly body: string; readonly token: string } | undefined;
  return (key) =>
    call(key, async () => {
      // A narrow token lasts as long as the one that it was made from.
      const body = exchangeForm(bucket, key, await tokens());
      if (last?.body === body) return last.token;
      const answer = (await json(await send(agent, { ...request, body }))) as { readonly access_token: string };
      last = { body, token: answer.access_token };
      return last.token;
    });
}
