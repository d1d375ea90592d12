import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { parsedObject } from '../../../base/json.ts';

export interface Credential {
  readonly username: string;
  readonly password: string;
  /** An OAuth refresh token, used instead of the password. */
  readonly identityToken?: string;
}

interface Entry {
  readonly auth?: string;
  readonly username?: string;
  readonly password?: string;
  readonly identitytoken?: string;
}

interface DockerConfig {
  readonly auths?: Readonly<Record<string, Entry>>;
  readonly credHelpers?: Readonly<Record<string, string>>;
  readonly credsStore?: string;
}

const HUB = 'https://index.docker.io/v1/';
const TIMEOUT_MS = 30_000;

function credentialOf({ auth = '', username, password, identitytoken }: Entry): Credential | null {
  const text = Buffer.from(auth, 'base64').toString('utf8').replace(/\0+$/, '');
  const colon = text.indexOf(':');
  const name = username ?? text.slice(0, Math.max(colon, 0));
  if (name === '' && !identitytoken) return null;
  return {
    username: name,
    password: password ?? text.slice(colon + 1),
    ...(identitytoken ? { identityToken: identitytoken } : {}),
  };
}

/**
 * Whether the `auths` entry with this key applies to an image, by the kubelet's rules. The key's host may contain
 * wildcards, as in `*.example.com`. If the key has a path, the repository must be at or below that path.
 */
function covers(key: string, registry: string, repository: string): boolean {
  const [host = '', ...path] = key
    .replace(/^https?:\/\//, '')
    .replace(/\/(v[12]\/?)?$/, '')
    .split('/');
  const named = /^(index|registry-1)\.docker\.io$/.test(host) ? 'docker.io' : host;
  const [parts, wanted] = [named.split('.'), registry.split('.')];
  const fits = (part: string, text = ''): boolean =>
    new RegExp(
      `^${part
        .split('*')
        .map((each) => each.replace(/[^\w-]/g, '\\$&'))
        .join('[^.]*')}$`,
    ).test(text);
  if (parts.length !== wanted.length || !parts.every((part, at) => fits(part, wanted[at]))) return false;
  const rest = path.filter((part) => part !== '').join('/');
  return rest === '' || repository === rest || repository.startsWith(`${rest}/`);
}

function entriesFor(auths: Readonly<Record<string, Entry>>, registry: string, repository: string): Credential[] {
  return Object.keys(auths)
    .filter((key) => covers(key, registry, repository))
    .sort((a, b) => b.length - a.length)
    .map((key) => credentialOf(auths[key] ?? {}))
    .filter((one) => one !== null);
}

/** Runs `docker-credential-<name>`, as Docker does. Returns null if it has no credential or cannot be run. */
function runHelper(name: string, server: string): Promise<Credential | null> {
  if (!/^[\w.-]+$/.test(name)) return Promise.resolve(null);
  return new Promise((resolve) => {
    const child = spawn(`docker-credential-${name}`, ['get'], {
      stdio: ['pipe', 'pipe', 'ignore'],
      timeout: TIMEOUT_MS,
    });
    let output = '';
    child.stdout.on('data', (text) => {
      output += text;
    });
    child.on('error', () => resolve(null));
    child.stdin.on('error', () => undefined);
    child.on('close', (code) => {
      const { Username, Secret } = (code === 0 && parsedObject<{ Username: string; Secret: string }>(output)) || {};
      if (Secret === undefined) resolve(null);
      else if (Username === '<token>') resolve({ username: '', password: '', identityToken: Secret });
      else resolve({ username: Username ?? '', password: Secret });
    });
    child.stdin.end(server);
  });
}

function ownConfig(): DockerConfig {
  const folder = process.env.DOCKER_CONFIG || join(homedir(), '.docker');
  try {
    return parsedObject<DockerConfig>(readFileSync(join(folder, 'config.json'), 'utf8')) ?? {};
  } catch {
    return {};
  }
}

/** The credentials to try for a repository, in order: the pod's pull secrets, then the current user's Docker configuration. */
export async function credentialsFor(
  secrets: readonly string[],
  registry: string,
  repository: string,
): Promise<Credential[]> {
  const found = secrets.flatMap((text) => {
    const secret = parsedObject<DockerConfig & Record<string, Entry>>(text) ?? {};
    // The legacy `.dockercfg` format has no `auths` wrapper.
    return entriesFor(secret.auths ?? (secret as Record<string, Entry>), registry, repository);
  });
  const { auths = {}, credHelpers = {}, credsStore } = ownConfig();
  const server = registry === 'docker.io' ? HUB : registry;
  const helper = credHelpers[registry] ?? credHelpers[server] ?? credsStore;
  const helped = helper === undefined ? null : await runHelper(helper, server);
  return [...found, ...(helped === null ? [] : [helped]), ...entriesFor(auths, registry, repository)];
}
