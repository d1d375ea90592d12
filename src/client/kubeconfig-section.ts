import { isRecord } from '../base/json.ts';

export type Fields = Readonly<Record<string, unknown>>;

/** A mapping in a kubeconfig. As in client-go, null and the empty string mean unset, and a wrong type is an error. */
export class Section {
  /** Used in error messages, such as `user "admin"`. */
  readonly name: string;
  readonly #fields: Fields;

  constructor(name: string, fields: Fields) {
    this.name = name;
    this.#fields = fields;
  }

  error(problem: string): Error {
    return new Error(`kubeconfig: ${this.name === '' ? '' : `${this.name}: `}${problem}`);
  }

  value(key: string): unknown {
    return this.#fields[key] ?? undefined;
  }

  keys(): string[] {
    return Object.keys(this.#fields);
  }

  text(key: string): string | undefined {
    const value = this.value(key) ?? '';
    if (typeof value !== 'string') throw this.error(`${key} must be a string`);
    return value === '' ? undefined : value;
  }

  /**
   * Reads a boolean field. Values such as `yes` and `on` are accepted, because kubectl parses kubeconfigs as YAML 1.1.
   */
  flag(key: string): boolean {
    const value = String(this.value(key) ?? false);
    if (/^(true|y|yes|on)$/i.test(value)) return true;
    if (/^(false|n|no|off)$/i.test(value)) return false;
    throw this.error(`${key} must be true or false`);
  }

  list(key: string): readonly unknown[] {
    const value = this.value(key) ?? [];
    if (!Array.isArray(value)) throw this.error(`${key} must be a list`);
    return value;
  }

  texts(key: string): string[] {
    const list = this.list(key);
    if (!list.every((item) => typeof item === 'string')) throw this.error(`${key} must be a list of strings`);
    return [...list];
  }

  section(key: string, name = `${this.name}: ${key}`): Section | undefined {
    const value = this.value(key);
    if (value === undefined) return undefined;
    if (!isRecord(value)) throw this.error(`${key} must be a mapping`);
    return new Section(name, value);
  }

  /** Finds an entry by name in a list such as `clusters`, and returns its `field` (such as `cluster`). */
  entry(list: string, field: string, name: string): Section | undefined {
    const [found, second] = this.list(list).filter((item) => isRecord(item) && item.name === name);
    if (second !== undefined) throw this.error(`${list} has "${name}" twice`);
    const label = `${field} "${name}"`;
    return isRecord(found) ? (new Section(label, found).section(field, label) ?? new Section(label, {})) : undefined;
  }
}

/** The first YAML document of a text; an empty text is an empty kubeconfig. */
export async function parseFields(text: string): Promise<Fields> {
  const { parseAllDocuments } = await import('yaml');
  const [document] = parseAllDocuments(text, { merge: true, uniqueKeys: false });
  // Use only the first line of the error message. The other lines quote the kubeconfig, which contains secrets.
  const problem = document?.errors[0]?.message.split('\n')[0]?.replace(/:$/, '');
  if (problem !== undefined) throw new Error(`kubeconfig: ${problem}`);
  const fields: unknown = document?.toJS() ?? {};
  if (!isRecord(fields)) throw new Error('kubeconfig: not a YAML mapping');
  return fields;
}

export type ReadFile = (path: string) => Promise<string> | string;

/** Returns a function that reads the file named by `key`, or undefined if `key` is unset. */
export function fileOf(
  section: Section,
  key: string,
  readFile: ReadFile | undefined,
): (() => Promise<string>) | undefined {
  const path = section.text(key);
  if (path === undefined) return undefined;
  return async () => {
    if (readFile === undefined) throw section.error(`${key} names the file ${path}, and files cannot be read here`);
    return readFile(path);
  };
}

/**
 * Reads PEM text for a field such as `client-key`: inline from `client-key-data`, or from the file that `client-key`
 * names.
 */
export async function pemOf(
  section: Section,
  key: string,
  readFile: ReadFile | undefined,
): Promise<string | undefined> {
  const data = section.text(`${key}-data`);
  const file = fileOf(section, key, readFile);
  if (data === undefined) return file?.();
  if (file !== undefined) throw section.error(`${key} and ${key}-data are both set; remove one`);
  if (!/^[A-Za-z0-9+/\s]*={0,2}\s*$/.test(data)) throw section.error(`${key}-data is not base64`);
  return Buffer.from(data, 'base64').toString('utf8');
}

/** `fields` without those that are undefined. */
export function compact<T>(fields: { readonly [K in keyof T]: T[K] | undefined }): T {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as T;
}
