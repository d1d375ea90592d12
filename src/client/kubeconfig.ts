import { systemClock } from '../base/clock.ts';
import { isRecord } from '../base/json.ts';
import { renewedToken, type Token, type TokenSource, tokenOfFile } from './token.ts';

/** How to reach a server and who to be there; PEM texts, not paths. */
export interface Connection {
  readonly server: string;
  readonly certificateAuthority?: string;
  readonly tlsServerName?: string;
  readonly insecureSkipTlsVerify?: boolean;
  readonly clientCertificate?: string;
  readonly clientKey?: string;
  readonly token?: string;
  /** Where `token` is only the first of many. */
  readonly currentToken?: TokenSource;
  readonly username?: string;
  readonly password?: string;
  /** The identity to act as, instead of that of the credentials. */
  readonly impersonate?: Impersonation;
  /** Namespace of the context, `default` when it names none. */
  readonly namespace: string;
}

interface Impersonation {
  readonly user: string;
  readonly uid?: string;
  readonly groups?: readonly string[];
  readonly extra?: Readonly<Record<string, readonly string[]>>;
}

interface KubeconfigOptions {
  /** Context to use instead of `current-context`. */
  readonly context?: string;
  /** Reads a file that the kubeconfig names; relative paths are relative to the kubeconfig. */
  readonly readFile?: (path: string) => Promise<string> | string;
  /** Runs the credential plug-in of the user; left out: such users are refused. */
  readonly runPlugin?: (plugin: CredentialPlugin) => Promise<PluginCredential>;
}

/** `users[].user.exec` of a kubeconfig (client.authentication.k8s.io). */
export interface CredentialPlugin {
  readonly apiVersion: string;
  readonly command: string;
  readonly args: readonly string[];
  readonly env: readonly { readonly name: string; readonly value: string }[];
  /** What to tell the user when the command is not there. */
  readonly installHint?: string;
  /** The cluster, where the plug-in asks to be told of it. */
  readonly cluster?: Readonly<Record<string, unknown>>;
}

export interface PluginCredential {
  readonly token?: string;
  readonly clientCertificateData?: string;
  readonly clientKeyData?: string;
  readonly expirationTimestamp?: string;
}

type Entry = Readonly<Record<string, unknown>>;

/** The connection a kubeconfig describes. Throws with what is missing, and for credentials that need a plug-in. */
export async function parseKubeconfig(text: string, options: KubeconfigOptions = {}): Promise<Connection> {
  const { parse } = await import('yaml');
  const config: unknown = parse(text);
  if (!isRecord(config)) throw new Error('kubeconfig: not a YAML mapping');
  const contextName = options.context ?? text0(config['current-context']);
  if (contextName === undefined || contextName === '')
    throw new Error('kubeconfig: no current-context and none was asked for');
  const context = named(config, 'contexts', 'context', contextName);
  const cluster = named(config, 'clusters', 'cluster', text0(context.cluster) ?? '');
  const user = text0(context.user) === undefined ? {} : named(config, 'users', 'user', text0(context.user) ?? '');
  const server = text0(cluster.server);
  if (server === undefined) throw new Error(`kubeconfig: the cluster of context "${contextName}" has no server`);
  const plugin = async () => (isRecord(user.exec) ? fromPlugin(user.exec, cluster, options) : null);
  const given = await plugin();
  if (given === null && (user.exec !== undefined || user['auth-provider'] !== undefined)) {
    throw new Error(
      `kubeconfig: the user of context "${contextName}" needs a credential plug-in, which cannot be run here; use a token or a client certificate`,
    );
  }
  const pem = (entry: Entry, key: string) => material(entry, key, options);
  return compact({
    server: server.replace(/\/+$/, ''),
    certificateAuthority: await pem(cluster, 'certificate-authority'),
    tlsServerName: text0(cluster['tls-server-name']),
    insecureSkipTlsVerify: cluster['insecure-skip-tls-verify'] === true ? true : undefined,
    clientCertificate: given?.clientCertificateData ?? (await pem(user, 'client-certificate')),
    clientKey: given?.clientKeyData ?? (await pem(user, 'client-key')),
    ...(given?.token === undefined ? await tokensOfUser(user, options) : tokensOfPlugin(given, plugin)),
    username: text0(user.username),
    password: text0(user.password),
    impersonate: impersonationOf(user),
    namespace: text0(context.namespace) ?? 'default',
  });
}

function impersonationOf(entry: Entry): Impersonation | undefined {
  const user = entry.as ?? '';
  const uid = entry['as-uid'] ?? '';
  const groups = entry['as-groups'] ?? [];
  const extra = entry['as-user-extra'] ?? {};
  const isList = (value: unknown): value is string[] =>
    Array.isArray(value) && value.every((item) => typeof item === 'string');
  if (
    typeof user !== 'string' ||
    typeof uid !== 'string' ||
    !isList(groups) ||
    !isRecord(extra) ||
    !Object.values(extra).every(isList)
  )
    throw new Error('kubeconfig: as, as-uid, as-groups or as-user-extra has the wrong type');
  if (user !== '') return { user, ...(uid === '' ? {} : { uid }), groups, extra: extra as Record<string, string[]> };
  if (uid !== '' || groups.length > 0 || Object.keys(extra).length > 0)
    throw new Error('kubeconfig: as-uid, as-groups and as-user-extra need a user in "as"');
  return undefined;
}

type Tokens = Pick<Connection, 'token' | 'currentToken'>;

async function tokensOfUser(user: Entry, options: KubeconfigOptions): Promise<Tokens> {
  if (typeof user.token === 'string') return { token: user.token };
  const read = async (): Promise<string> => (await file(user, 'tokenFile', options)) ?? '';
  const token = (await read()).trim();
  return token === '' ? {} : { token, currentToken: tokenOfFile(systemClock, token, read) };
}

function tokensOfPlugin(given: PluginCredential, again: () => Promise<PluginCredential | null>): Tokens {
  const tokenOf = (credential: PluginCredential | null): Token => ({
    text: credential?.token ?? '',
    staleAt: Date.parse(credential?.expirationTimestamp ?? '') || Number.POSITIVE_INFINITY,
  });
  const first = tokenOf(given);
  return { token: first.text, currentToken: renewedToken(systemClock, first, async () => tokenOf(await again())) };
}

async function fromPlugin(
  exec: Entry,
  cluster: Entry,
  { runPlugin }: KubeconfigOptions,
): Promise<PluginCredential | null> {
  const command = text0(exec.command);
  if (runPlugin === undefined || command === undefined) return null;
  const installHint = text0(exec.installHint);
  return runPlugin({
    apiVersion: text0(exec.apiVersion) ?? 'client.authentication.k8s.io/v1',
    command,
    args: Array.isArray(exec.args) ? exec.args.map(String) : [],
    env: Array.isArray(exec.env)
      ? exec.env.filter(isRecord).map(({ name, value }) => ({ name: String(name), value: String(value) }))
      : [],
    ...(installHint === undefined ? {} : { installHint }),
    ...(exec.provideClusterInfo === true ? { cluster } : {}),
  });
}

function named(config: Entry, list: string, field: string, name: string): Entry {
  const entries = config[list];
  const found = Array.isArray(entries) ? entries.find((entry) => isRecord(entry) && entry.name === name) : undefined;
  const value: unknown = isRecord(found) ? found[field] : undefined;
  if (!isRecord(value)) throw new Error(`kubeconfig: ${list} has no "${name}"`);
  return value;
}

/** Inline data wins over a path, as with kubectl. */
async function material(entry: Entry, key: string, options: KubeconfigOptions): Promise<string | undefined> {
  const data = text0(entry[`${key}-data`]);
  return data === undefined ? file(entry, key, options) : Buffer.from(data, 'base64').toString('utf8');
}

async function file(entry: Entry, key: string, { readFile }: KubeconfigOptions): Promise<string | undefined> {
  const path = text0(entry[key]);
  if (path === undefined || path === '') return undefined;
  if (readFile === undefined)
    throw new Error(`kubeconfig: ${key} names the file ${path}, and files cannot be read here`);
  return readFile(path);
}

const text0 = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);

function compact(connection: { readonly [K in keyof Connection]: Connection[K] | undefined }): Connection {
  return Object.fromEntries(
    Object.entries(connection).filter(([, value]) => value !== undefined),
  ) as unknown as Connection;
}
