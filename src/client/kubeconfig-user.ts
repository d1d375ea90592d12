import { systemClock } from '../base/clock.ts';
import { isRecord } from '../base/json.ts';
import type { Connection, CredentialPlugin, Impersonation, KubeconfigOptions, PluginCredential } from './kubeconfig.ts';
import { compact, type Fields, fileOf, pemOf, type Section } from './kubeconfig-section.ts';
import { renewedToken, type Token, type TokenSource, tokenOfFile } from './token.ts';

type Credentials = Pick<
  Connection,
  'token' | 'currentToken' | 'clientCertificate' | 'clientKey' | 'currentCertificate' | 'username' | 'password'
>;

const PLUGIN_VERSIONS = ['client.authentication.k8s.io/v1', 'client.authentication.k8s.io/v1beta1'] as const;
const INTERACTIVE_MODES = ['Never', 'IfAvailable', 'Always'] as const;

/** The credentials of a `users` entry, by client-go's order of precedence. */
export async function credentialsOf(
  user: Section,
  clusterInfo: () => Fields,
  options: KubeconfigOptions,
): Promise<Credentials> {
  const exec = user.section('exec');
  const provider = user.section('auth-provider');
  if (exec !== undefined && provider !== undefined) throw user.error('exec and auth-provider are both set; remove one');
  const tokens = await tokensOf(user, options);
  const password = user.text('password');
  const username = user.text('username') ?? (password === undefined ? undefined : '');
  if (tokens.token !== undefined && username !== undefined)
    throw user.error('a token and a username or password are both set; remove one');
  const own = compact<Credentials>({ ...tokens, ...(await certificateOf(user, options)), username, password });
  const hasHeader = tokens.token !== undefined || username !== undefined;
  if (provider !== undefined && !hasHeader) return { ...own, token: oidcTokenOf(provider) };
  // Do not run the credential plug-in if the user entry already has a token, a username or a client certificate.
  if (exec === undefined || hasHeader || own.clientCertificate !== undefined) return own;
  const { runPlugin } = options;
  if (runPlugin === undefined)
    throw user.error(
      'needs a credential plug-in, which cannot be run here; use loadKubeconfig, a token or a client certificate',
    );
  const plugin = pluginOf(exec, clusterInfo);
  return credentialsOfPlugin(() => runPlugin(plugin));
}

export function impersonationOf(entry: Section): Impersonation | undefined {
  const user = entry.text('as');
  const uid = entry.text('as-uid');
  const groups = entry.texts('as-groups');
  const extras = entry.section('as-user-extra');
  const extra = Object.fromEntries(extras?.keys().map((key) => [key, extras.texts(key)]) ?? []);
  if (user !== undefined) return compact<Impersonation>({ user, uid, groups, extra });
  if (uid !== undefined || groups.length > 0 || Object.keys(extra).length > 0)
    throw entry.error('as-uid, as-groups and as-user-extra need a user in "as"');
  return undefined;
}

/** `tokenFile` takes precedence; `token` is the fallback while the file cannot be read. */
async function tokensOf(user: Section, { readFile }: KubeconfigOptions): Promise<Credentials> {
  const inline = user.text('token');
  const file = fileOf(user, 'tokenFile', readFile);
  if (file === undefined) return inline === undefined ? {} : { token: inline };
  const read = async (): Promise<string> => {
    const token = (await file()).trim();
    if (token === '') throw user.error(`tokenFile ${user.text('tokenFile')} is empty`);
    return token;
  };
  const token = inline === undefined ? await read() : await read().catch(() => inline);
  return { token, currentToken: tokenOfFile(systemClock, token, read) };
}

async function certificateOf(user: Section, { readFile }: KubeconfigOptions): Promise<Credentials> {
  const read = () => Promise.all([pemOf(user, 'client-certificate', readFile), pemOf(user, 'client-key', readFile)]);
  const [clientCertificate, clientKey] = await read();
  if (clientCertificate === undefined) return {};
  if (clientKey === undefined) throw user.error('a client certificate needs client-key or client-key-data');
  if (user.text('client-certificate') === undefined) return { clientCertificate, clientKey };
  const both = async (): Promise<string> => (await read()).join('\n');
  const currentCertificate = tokenOfFile(systemClock, `${clientCertificate}\n${clientKey}`, both);
  return { clientCertificate, clientKey, currentCertificate };
}

/**
 * Returns the stored OIDC token, and throws if the token has expired. The token is not refreshed here, because that
 * would consume the refresh token that kubectl has stored.
 */
function oidcTokenOf(provider: Section): string {
  const name = provider.text('name');
  if (name !== 'oidc') throw provider.error(`"${name}" is not supported; use a credential plug-in (exec)`);
  const token = provider.section('config')?.text('id-token');
  if (token === undefined || !(expiryOf(token) > systemClock.now()))
    throw provider.error('the id-token is missing or has expired; run any kubectl command to renew it');
  return token;
}

function expiryOf(jwt: string): number {
  try {
    return JSON.parse(Buffer.from(jwt.split('.')[1] ?? '', 'base64url').toString()).exp * 1000;
  } catch {
    return Number.NaN;
  }
}

function pluginOf(exec: Section, clusterInfo: () => Fields): CredentialPlugin {
  const oneOf = <T extends string>(key: string, allowed: readonly T[]): T | undefined => {
    const value = exec.text(key);
    const found = allowed.find((one) => one === value);
    if (found !== value) throw exec.error(`${key} must be one of ${allowed.join(', ')}`);
    return found;
  };
  const command = exec.text('command');
  if (command === undefined) throw exec.error('command is missing');
  return compact<CredentialPlugin>({
    apiVersion: oneOf('apiVersion', PLUGIN_VERSIONS) ?? PLUGIN_VERSIONS[0],
    command,
    args: exec.list('args').map(String),
    env: exec.list('env').map((item) => {
      if (!isRecord(item) || !item.name) throw exec.error('every entry of env needs a name');
      return { name: String(item.name), value: String(item.value ?? '') };
    }),
    interactiveMode: oneOf('interactiveMode', INTERACTIVE_MODES),
    installHint: exec.text('installHint'),
    cluster: exec.flag('provideClusterInfo') ? clusterInfo() : undefined,
  });
}

/**
 * Runs a credential plug-in and returns credentials that renew themselves. The token and the certificate share one
 * cached result, because a single run of the plug-in renews both.
 */
async function credentialsOfPlugin(run: () => Promise<PluginCredential>): Promise<Credentials> {
  const held = (credential: PluginCredential): Token => ({
    text: JSON.stringify(credential),
    staleAt: Date.parse(credential.expirationTimestamp ?? '') || Number.POSITIVE_INFINITY,
  });
  const first = await run();
  const current = renewedToken(systemClock, held(first), async () => held(await run()));
  const part =
    (pick: (credential: PluginCredential) => string): TokenSource =>
    async (refused) => {
      const text = await current();
      return pick(JSON.parse(pick(JSON.parse(text)) === refused ? await current(text) : text));
    };
  const { token, clientCertificateData, clientKeyData } = first;
  return {
    ...(token ? { token, currentToken: part((credential) => credential.token ?? '') } : {}),
    ...(clientCertificateData && clientKeyData
      ? {
          clientCertificate: clientCertificateData,
          clientKey: clientKeyData,
          currentCertificate: part((credential) => `${credential.clientCertificateData}\n${credential.clientKeyData}`),
        }
      : {}),
  };
}
