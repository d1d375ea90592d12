import type { ImageReference } from '../reference.ts';

/** The user's settings for one registry. */
interface RegistrySetting {
  /** Mirrors to try, in order, before the registry itself. */
  readonly mirrors?: readonly string[];
  /** Use plain HTTP. */
  readonly http?: boolean;
}

/** Settings by registry, such as `docker.io` or `127.0.0.1:5000`. The key `*` matches all other registries. */
export type RegistrySettings = Readonly<Record<string, RegistrySetting>>;

const DOCKER_HUB = 'registry-1.docker.io';
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])(:\d+)?$/;
const HOST = /^(\*|[a-z0-9.-]+(:\d+)?|\[[0-9a-f:]+\](:\d+)?)$/i;

/** Parses the `registries` section of images.yaml. Throws an error that names the invalid field. */
export function parseRegistries(section: unknown, fileName: string): RegistrySettings {
  const isObject = (value: unknown): value is Record<string, unknown> =>
    typeof value === 'object' && value !== null && !Array.isArray(value);
  if (!isObject(section)) throw new Error(`${fileName}: registries: expected hosts, as in "docker.io: {}"`);
  const settings: Record<string, RegistrySetting> = {};
  for (const [host, setting] of Object.entries(section)) {
    const where = `${fileName}: registries["${host}"]`;
    if (!HOST.test(host)) throw new Error(`${where}: expected a host such as docker.io or 127.0.0.1:5000, or "*"`);
    const { mirrors, http, ...unknown } = isObject(setting ?? {})
      ? ((setting ?? {}) as Record<string, unknown>)
      : { setting };
    const [field] = Object.keys(unknown);
    if (field !== undefined) throw new Error(`${where}: unknown field "${field}"`);
    if (http !== undefined && typeof http !== 'boolean') throw new Error(`${where}.http: expected true or false`);
    const isUrl = (one: unknown): boolean => typeof one === 'string' && /^https?:\/\/[^/?#]+\/?$/.test(one);
    if (mirrors !== undefined && !(Array.isArray(mirrors) && mirrors.every(isUrl)))
      throw new Error(`${where}.mirrors: expected a list of addresses such as https://mirror.example`);
    settings[host] = { ...(http === undefined ? {} : { http }), ...(mirrors === undefined ? {} : { mirrors }) };
  }
  return settings;
}

const settingOf = (settings: RegistrySettings, host: string): RegistrySetting | undefined =>
  Object.hasOwn(settings, host) ? settings[host] : Object.hasOwn(settings, '*') ? settings['*'] : undefined;

export const isListed = (settings: RegistrySettings, { registry }: ImageReference): boolean =>
  settingOf(settings, registry) !== undefined;

/** The URLs to try for a registry, mirrors first, without a trailing slash. Loopback registries default to plain HTTP. */
export function endpointsOf(settings: RegistrySettings, registry: string): string[] {
  const { mirrors = [], http = LOOPBACK.test(registry) } = settingOf(settings, registry) ?? {};
  const host = registry === 'docker.io' ? DOCKER_HUB : registry;
  return [...mirrors.map((url) => url.replace(/\/$/, '')), `${http ? 'http' : 'https'}://${host}`];
}
