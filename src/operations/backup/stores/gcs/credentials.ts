import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { type Clock, sleep } from '../../../../base/clock.ts';
import { parsedObject } from '../../../../base/json.ts';
import type { Environment } from '../../../../client/http-proxy-url.ts';
import { OperationError } from '../../../base/context.ts';
import { INSTANCE_CREDENTIALS } from '../clouds.ts';
import { agentFor, withPublicCas } from '../connection.ts';

/** Only a token with this scope can be exchanged for a narrower one. */
const SCOPE = 'https://www.googleapis.com/auth/cloud-platform';

/** Returns a valid access token. */
export type Tokens = () => Promise<string>;

function credentialsFile(env: Environment): string | undefined {
  const directory = env.CLOUDSDK_CONFIG || join(env.APPDATA || join(homedir(), '.config'), 'gcloud');
  const ofGcloud = join(directory, 'application_default_credentials.json');
  return env.GOOGLE_APPLICATION_CREDENTIALS || (existsSync(ofGcloud) ? ofGcloud : undefined);
}

/** The library's own search is not used, because it probes the metadata service unasked. */
async function clientFor(env: Environment, ca: string | undefined) {
  const file = credentialsFile(env);
  if (file === undefined && env[INSTANCE_CREDENTIALS] !== 'true') throw new Error('none are configured');
  const { Compute, GoogleAuth } = await import('../libraries/google-auth.ts');
  if (file === undefined) return new Compute();
  const content = parsedObject<object>(readFileSync(file, 'utf8'));
  if (!content) throw new Error(`${file} is not a JSON file`);
  const agent = ({ href }: URL) => agentFor(href, withPublicCas(ca), env);
  const client = new GoogleAuth({ scopes: [SCOPE] }).fromJSON(content, { transporterOptions: { agent } });
  // The library does not pass those options to the part that exchanges a federated token.
  Object.assign(Reflect.get(client, 'stsCredential') ?? {}, { transporter: client.transporter });
  return client;
}

const METADATA_WAIT_MS = 30_000;
const METADATA_RETRY_MS = 2000;

/** GKE's metadata server needs some seconds before it knows a new pod. */
export async function firstFromMetadataServer(tokens: Tokens, clock: Clock): Promise<string> {
  for (const end = clock.monotonic() + METADATA_WAIT_MS; ; await sleep(clock, METADATA_RETRY_MS))
    try {
      return await tokens();
    } catch (error) {
      if (clock.monotonic() >= end) throw error;
    }
}

/** @throws OperationError if there are no credentials, or Google refuses them */
export async function googleTokens(
  address: string,
  env: Environment,
  ca: string | undefined,
  clock: Clock,
): Promise<Tokens> {
  const { GOOGLE_ACCESS_TOKEN: given } = env;
  if (given) return async () => given.trim();
  try {
    const client = await clientFor(env, ca);
    const tokens = async (): Promise<string> => (await client.getAccessToken()).token ?? '';
    await (credentialsFile(env) === undefined ? firstFromMetadataServer(tokens, clock) : tokens());
    return tokens;
  } catch (error) {
    throw new OperationError(
      `no credentials found for ${address}: ${(error as Error).message}\nSet GOOGLE_APPLICATION_CREDENTIALS, or run "gcloud auth application-default login". On GKE or Compute Engine, set ${INSTANCE_CREDENTIALS}=true.`,
    );
  }
}
