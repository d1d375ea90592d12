/** The `name:value` lines of INFO and CLUSTER INFO. */
export type Info = ReadonlyMap<string, string>;

export const infoOf = (text: string): Info =>
  new Map([...text.matchAll(/^(\w+):(.*?)\r?$/gm)].map(([, name, value]) => [name!, value!]));

/**
 * Returns the server's version. `valkey_version` takes precedence, because Valkey always reports 7.2.4 as its
 * `redis_version`.
 */
export const versionIn = (info: Info): string | null => info.get('valkey_version') ?? info.get('redis_version') ?? null;

export const modeIn = (info: Info): string | undefined => info.get('server_mode') ?? info.get('redis_mode');
