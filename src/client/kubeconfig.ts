import { checkedProxyUrl, type Environment, proxyFromEnvironment } from './http-proxy-url.ts';
import { compact, type Fields, parseFields, pemOf, type ReadFile, Section } from './kubeconfig-section.ts';
import { credentialsOf, impersonationOf } from './kubeconfig-user.ts';
import type { TokenSource } from './token.ts';

/** How to reach an API server, and as which user. Certificates and keys are PEM texts, not paths. */
export interface Connection {
  readonly server: string;
  /** The CA bundle. Every certificate in the bundle is a trust anchor, including intermediate certificates. */
  readonly certificateAuthority?: string;
  readonly tlsServerName?: string;
  readonly insecureSkipTlsVerify?: boolean;
  /** An `http:`, `https:` or `socks5:` proxy for all connections to the server. */
  readonly proxyUrl?: string;
  readonly clientCertificate?: string;
  readonly clientKey?: string;
  /**
   * Returns the current client certificate and its key as one PEM string. This field is present only if the certificate
   * rotates.
   */
  readonly currentCertificate?: TokenSource;
  readonly token?: string;
  /**
   * Returns the current token. This field is present only if the token rotates, in which case `token` holds the initial
   * token.
   */
  readonly currentToken?: TokenSource;
  readonly username?: string;
  readonly password?: string;
  /** The identity to impersonate. */
  readonly impersonate?: Impersonation;
  /** The context's namespace, or `default` if it has none. */
  readonly namespace: string;
}

export interface Impersonation {
  readonly user: string;
  readonly uid?: string;
  readonly groups?: readonly string[];
  readonly extra?: Readonly<Record<string, readonly string[]>>;
}

export interface KubeconfigOptions {
  /** Context to use instead of `current-context`. */
  readonly context?: string;
  /** Reads a file that the kubeconfig names; relative paths are relative to the kubeconfig. */
  readonly readFile?: ReadFile;
  /** Runs the user's credential plug-in. If this option is unset, a user entry that needs a plug-in is rejected. */
  readonly runPlugin?: (plugin: CredentialPlugin) => Promise<PluginCredential>;
  /**
   * The environment to read `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY` from. If this option is unset, only `proxy-url`
   * is used.
   */
  readonly env?: Environment;
  /** If false, the client sends no credentials to an `http:` server, which is how kubectl behaves. Default: true. */
  readonly credentialsOverHttp?: boolean;
}

/** `users[].user.exec` of a kubeconfig (client.authentication.k8s.io). */
export interface CredentialPlugin {
  readonly apiVersion: string;
  readonly command: string;
  readonly args: readonly string[];
  readonly env: readonly { readonly name: string; readonly value: string }[];
  /** Whether the plug-in gets the terminal. Default: `IfAvailable`. */
  readonly interactiveMode?: 'Never' | 'IfAvailable' | 'Always';
  /** What to tell the user when the command is not installed. */
  readonly installHint?: string;
  /** The `spec.cluster` field of the ExecCredential. Set only if the kubeconfig enables `provideClusterInfo`. */
  readonly cluster?: Readonly<Record<string, unknown>>;
}

export interface PluginCredential {
  readonly token?: string;
  readonly clientCertificateData?: string;
  readonly clientKeyData?: string;
  readonly expirationTimestamp?: string;
}

/**
 * The connection that one kubeconfig text describes (docs/reference/kubeconfig.md). To read files as kubectl does, use `loadKubeconfig`.
 * @throws Error that names the field that is missing, invalid or cannot be honoured
 */
export async function parseKubeconfig(text: string, options: KubeconfigOptions = {}): Promise<Connection> {
  return connectionOf(await parseFields(text), options);
}

export async function connectionOf(fields: Fields, options: KubeconfigOptions): Promise<Connection> {
  const config = new Section('', fields);
  const required = (list: string, field: string, name: string): Section => {
    const found = config.entry(list, field, name);
    if (found === undefined) throw config.error(`${list} has no "${name}"`);
    return found;
  };
  const contextName = options.context || config.text('current-context');
  if (contextName === undefined) throw config.error('no current-context is set and no context was given');
  const context = required('contexts', 'context', contextName);
  const cluster = required('clusters', 'cluster', context.text('cluster') ?? '');
  const user = config.entry('users', 'user', context.text('user') ?? '') ?? new Section('user', {});
  const endpoint = await endpointOf(cluster, options);
  const impersonate = impersonationOf(user);
  const isAnonymous = endpoint.server.startsWith('http:') && options.credentialsOverHttp === false;
  return compact<Connection>({
    ...endpoint,
    proxyUrl: endpoint.proxyUrl ?? proxyFromEnvironment(endpoint.server, options.env ?? {}),
    ...(isAnonymous ? {} : await credentialsOf(user, () => clusterInfoOf(cluster, endpoint), options)),
    impersonate,
    namespace: context.text('namespace') ?? 'default',
  });
}

type Endpoint = Pick<
  Connection,
  'server' | 'certificateAuthority' | 'tlsServerName' | 'insecureSkipTlsVerify' | 'proxyUrl'
>;

async function endpointOf(cluster: Section, { readFile }: KubeconfigOptions): Promise<Endpoint> {
  const certificateAuthority = await pemOf(cluster, 'certificate-authority', readFile);
  const insecure = cluster.flag('insecure-skip-tls-verify');
  const server = serverOf(cluster);
  if (insecure && certificateAuthority !== undefined && server.startsWith('https:'))
    throw cluster.error('a certificate authority and insecure-skip-tls-verify are both set; remove one');
  const proxyUrl = cluster.text('proxy-url');
  return compact<Endpoint>({
    server,
    certificateAuthority,
    tlsServerName: cluster.text('tls-server-name'),
    insecureSkipTlsVerify: insecure || undefined,
    proxyUrl: proxyUrl && checkedProxyUrl(proxyUrl, `kubeconfig: ${cluster.name}: proxy-url`),
  });
}

/** The server's URL, with its path prefix if it has one. */
function serverOf(cluster: Section): string {
  const server = cluster.text('server');
  if (server === undefined) throw cluster.error('server is missing');
  const text = server.includes('://') ? server : `http://${server}`;
  if (!/^https?:/i.test(text) || !URL.canParse(text)) throw cluster.error('server must be an http or https URL');
  return text.replace(/^https?/i, (scheme) => scheme.toLowerCase()).replace(/\/*([?#].*)?$/, '');
}

/** The cluster information passed to a plug-in that sets `provideClusterInfo`. */
function clusterInfoOf(cluster: Section, endpoint: Endpoint): Fields {
  const { certificateAuthority } = endpoint;
  const extension = cluster
    .list('extensions')
    .find((item) => (item as Fields | null)?.name === 'client.authentication.k8s.io/exec');
  return compact<Fields>({
    server: cluster.text('server'),
    'tls-server-name': endpoint.tlsServerName,
    'insecure-skip-tls-verify': endpoint.insecureSkipTlsVerify,
    'certificate-authority-data': certificateAuthority && Buffer.from(certificateAuthority).toString('base64'),
    'proxy-url': endpoint.proxyUrl,
    'disable-compression': cluster.flag('disable-compression') || undefined,
    config: (extension as Fields | undefined)?.extension ?? null,
  });
}
