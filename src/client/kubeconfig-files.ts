import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { isRecord } from '../base/json.ts';
import { hasSeparator } from '../host/paths.ts';
import { isWindows } from '../host/platform.ts';
import type { Environment } from './http-proxy-url.ts';
import { systemAuthorities } from './http-system-ca.ts';
import { type Connection, connectionOf } from './kubeconfig.ts';
import { runCredentialPlugin } from './kubeconfig-plugin.ts';
import { type Fields, parseFields, Section } from './kubeconfig-section.ts';
import { readText } from './manifests/read-text.ts';

const LISTS = ['clusters', 'users', 'contexts'] as const;
/** The cluster and user fields that hold file paths, which are relative to their kubeconfig. */
const FILES = ['certificate-authority', 'client-certificate', 'client-key', 'tokenFile'];

export interface LoadKubeconfigOptions {
  /** The files to merge. Default: those in `KUBECONFIG`, else `~/.kube/config`. */
  readonly paths?: readonly string[];
  /** Context to use instead of `current-context`. */
  readonly context?: string;
  /** Default: `process.env`. */
  readonly env?: Environment;
}

/**
 * The connection that kubectl would use: merges the files, runs the credential plug-in and honours the proxy variables.
 * @example
 * const client = new HttpClient(await loadKubeconfig({ context: 'staging' }));
 * @throws Error that names the field that is missing, invalid or cannot be honoured
 */
export async function loadKubeconfig(options: LoadKubeconfigOptions = {}): Promise<Connection> {
  const { env = process.env, paths = kubeconfigPaths(env), context = '' } = options;
  const connection = await connectionOf(await merged(paths), {
    context,
    env,
    credentialsOverHttp: false,
    readFile: (path) => readFileSync(path, 'utf8'),
    runPlugin: (plugin) => runCredentialPlugin(plugin, env),
  });
  const { server, certificateAuthority, insecureSkipTlsVerify } = connection;
  if (!server.startsWith('https:') || certificateAuthority !== undefined || insecureSkipTlsVerify) return connection;
  return { ...connection, certificateAuthority: systemAuthorities(env) };
}

/** The `current-context` of these files. */
export const currentContext = async (paths: readonly string[]): Promise<string | undefined> =>
  (await merged(paths))['current-context'] as string | undefined;

/** The files that `KUBECONFIG` lists, else `~/.kube/config`. */
export function kubeconfigPaths(env: Environment = process.env): readonly string[] {
  const listed = env.KUBECONFIG?.split(delimiter).filter((path) => path !== '') ?? [];
  if (listed.length > 0) return listed;
  const below = (home: string): string => join(home, '.kube', 'config');
  // On Windows, kubectl uses HOME only if that directory contains a kubeconfig.
  return [below(env.HOME && (!isWindows || existsSync(below(env.HOME))) ? env.HOME : homedir())];
}

/**
 * Merges kubeconfig files, skipping those that are missing. If several files have an entry of the same name, only the
 * first entry is used.
 */
async function merged(paths: readonly string[]): Promise<Fields> {
  const present = paths.filter((path) => existsSync(path));
  if (present.length === 0) throw new Error(`no kubeconfig found at ${paths.join(' or ')}`);
  const lists = { clusters: [] as Fields[], users: [] as Fields[], contexts: [] as Fields[] };
  let current: string | undefined;
  for (const path of present) {
    try {
      const config = new Section('', await parseFields(readText(readFileSync(path))));
      current ??= config.text('current-context');
      for (const list of LISTS) {
        const known = new Set(lists[list].map(({ name }) => name));
        const added = config.list(list).filter((item) => isRecord(item) && !known.has(item.name)) as Fields[];
        lists[list].push(...added.map((item) => withAbsolutePaths(item, dirname(path))));
      }
    } catch (error) {
      throw present.length === 1 ? error : new Error(`${(error as Error).message} (in ${path})`);
    }
  }
  return { ...lists, 'current-context': current };
}

function withAbsolutePaths(item: Fields, directory: string): Fields {
  const absolute = (path: unknown): unknown =>
    typeof path === 'string' && path !== '' ? resolve(directory, path) : path;
  const resolved = (entry: unknown): unknown => {
    if (!isRecord(entry)) return entry;
    const { exec } = entry;
    // A command without a slash is looked up in PATH.
    const isPath = isRecord(exec) && typeof exec.command === 'string' && hasSeparator(exec.command);
    return {
      ...entry,
      ...Object.fromEntries(FILES.map((name) => [name, absolute(entry[name])])),
      ...(isPath ? { exec: { ...exec, command: absolute(exec.command) } } : {}),
    };
  };
  return { ...item, cluster: resolved(item.cluster), user: resolved(item.user) };
}
