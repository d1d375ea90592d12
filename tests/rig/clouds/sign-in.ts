// Imitates the services that give a pod an access token for its ServiceAccount's token.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { jsonAnswer, type Layer } from './front.ts';

const POD_TOKEN = 'the-token-of-a-pod';
const TENANT = '11111111-1111-1111-1111-111111111111';
export const CLIENT_SECRET = 'a-client-secret';
export const GOOGLE_TOKEN = 'a-google-token';

/** Azurite checks these claims, but no signature. */
export const AZURE_TOKEN = [
  { alg: 'RS256', typ: 'JWT' },
  {
    aud: 'https://storage.azure.com',
    iss: `https://sts.windows.net/${TENANT}/`,
    iat: 1,
    nbf: 1,
    exp: 4e9,
    oid: TENANT,
    tid: TENANT,
  },
  {},
]
  .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
  .join('.');

const granted = (token: string) => jsonAnswer({ access_token: token, token_type: 'Bearer', expires_in: 3600 });
const REFUSED = jsonAnswer({ error: 'invalid_grant', error_description: 'unknown identity' }, 400);

export const entra: Layer = ({ url, body }, next) => {
  const [base, form] = [`${url.origin}/${TENANT}`, () => new URLSearchParams(String(body))];
  if (!url.href.startsWith(base)) return next();
  if (url.pathname.endsWith('/openid-configuration'))
    return jsonAnswer({
      token_endpoint: `${base}/token`,
      authorization_endpoint: base,
      issuer: `${base}/v2.0`,
      jwks_uri: base,
    });
  return form().get('client_assertion') === POD_TOKEN || form().get('client_secret') === CLIENT_SECRET
    ? granted(AZURE_TOKEN)
    : REFUSED;
};

/** Also checks the tokens of requests to the store, which fake-gcs-server ignores. */
export const googleSts: Layer = ({ url, method, headers, body }, next) => {
  const narrow = (condition: string) => Buffer.from(condition).toString('hex');
  if (url.pathname === '/v1/token') {
    const { subject_token: token, options } = Object.fromEntries(new URLSearchParams(String(body)));
    if (token !== GOOGLE_TOKEN) return token === POD_TOKEN ? granted(GOOGLE_TOKEN) : REFUSED;
    return granted(narrow(JSON.parse(options).accessBoundary.accessBoundaryRules[0].availabilityCondition.expression));
  }
  const [, bucket, key = ''] = /\/b\/([^/]+)\/o\/(.+)/.exec(url.pathname) ?? [];
  const ofObject = narrow(`resource.name == "projects/_/buckets/${bucket}/objects/${decodeURIComponent(key)}"`);
  const token = headers.authorization?.replace('Bearer ', '');
  const isAllowed =
    token === GOOGLE_TOKEN || (method === 'GET' && token === ofObject) || url.searchParams.has('upload_id');
  return isAllowed ? next() : jsonAnswer({ error: { message: 'access denied' } }, 403);
};

function written(directory: string, name: string, content: string): string {
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}

/** The variables that the webhook of AKS gives a pod. */
export const azureIdentity = (origin: string, directory: string) => ({
  AZURE_AUTHORITY_HOST: `${origin}/`,
  AZURE_TENANT_ID: TENANT,
  AZURE_CLIENT_ID: TENANT,
  AZURE_FEDERATED_TOKEN_FILE: written(directory, 'token', POD_TOKEN),
});

export const subjectToken: Layer = ({ url }, next) =>
  url.pathname === '/subject-token' ? { status: 200, body: POD_TOKEN } : next();

/** A configuration of workload identity federation. Its token comes from `subjectToken`, so it works in any pod. */
export function googleFederation(origin: string, directory: string) {
  const configuration = {
    type: 'external_account',
    audience: '//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/pool/providers/cluster',
    subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
    token_url: `${origin}/v1/token`,
    credential_source: { url: `${origin}/subject-token` },
  };
  return { GOOGLE_APPLICATION_CREDENTIALS: written(directory, 'google.json', JSON.stringify(configuration)) };
}
