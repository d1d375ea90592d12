import { existsSync, mkdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { type Document, isMap, isSeq, parseDocument, type YAMLMap, type YAMLSeq } from 'yaml';
import type { DataDirectory } from './data-directory.ts';
import { writeDurably } from './durable-file.ts';

const LISTS = ['clusters', 'users', 'contexts'] as const;
const CURRENT = 'current-context';
/**
 * The key under which the user's previous context is saved, so that `unmergeKubeconfig` can switch back to it. It goes
 * in the `extensions` of Perdure's context, because kubectl preserves those when it rewrites the file.
 */
const BEFORE = 'perdure.dev/before';

export interface Merged {
  /** The user's kubeconfig. */
  readonly path: string;
  /**
   * The context that was current before the merge. Null if there was none, or if Perdure's context was already current.
   */
  readonly before: string | null;
}

/**
 * Returns the path of the kubeconfig that kubectl would write to, skipping Perdure's own. A symlink is resolved, so
 * that a write replaces the link's target and not the link.
 */
function userKubeconfig({ kubeconfig }: DataDirectory): string {
  const path =
    process.env.KUBECONFIG?.split(delimiter).find((each) => each !== '' && resolve(each) !== kubeconfig) ??
    join(homedir(), '.kube', 'config');
  return existsSync(path) ? realpathSync(path) : path;
}

function read(path: string): Document {
  const document = parseDocument(existsSync(path) ? readFileSync(path, 'utf8') : 'apiVersion: v1\nkind: Config\n');
  if (document.errors.length > 0)
    throw new Error(`${path} is not valid YAML: ${document.errors[0]!.message}. Nothing was changed.`);
  return document;
}

function write(path: string, document: Document): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const mode = existsSync(path) ? statSync(path).mode & 0o777 : 0o600;
  writeDurably(path, String(document), mode);
}

const itemsOf = (document: Document, list: string): YAMLMap[] => {
  const items = document.get(list);
  return isSeq(items) ? (items as YAMLSeq<YAMLMap>).items.filter((item) => isMap(item)) : [];
};

/** The context that was current before ours, or '' if it no longer exists. */
function contextBefore(document: Document, ours: string): string {
  const named = (name: unknown) => itemsOf(document, 'contexts').find((item) => item.get('name') === name);
  const extensions: unknown = named(ours)?.toJS(document).context?.extensions;
  const before = Array.isArray(extensions) ? extensions.find(({ name }) => name === BEFORE)?.extension?.context : '';
  return named(before) === undefined ? '' : before;
}

function without(document: Document, list: string, name: string): void {
  const items = document.get(list) as YAMLSeq;
  items.items = items.items.filter((item) => !(isMap(item) && item.get('name') === name));
}

/** Adds our cluster, user and context to the user's kubeconfig and selects the context. Everything else is preserved. */
export async function mergeKubeconfig(directory: DataDirectory): Promise<Merged> {
  const path = userKubeconfig(directory);
  const ours = parseDocument(readFileSync(directory.kubeconfig, 'utf8')).toJS();
  const document = read(path);
  const current = document.get(CURRENT);
  const other = typeof current === 'string' && current !== '' && current !== ours[CURRENT];
  const before = other ? current : contextBefore(document, ours[CURRENT]);
  if (before !== '') ours.contexts[0].context.extensions = [{ name: BEFORE, extension: { context: before } }];
  for (const list of LISTS) {
    if (!isSeq(document.get(list))) document.set(list, document.createNode([]));
    for (const entry of ours[list]) {
      without(document, list, entry.name);
      (document.get(list) as YAMLSeq).items.push(document.createNode(entry));
    }
  }
  document.set(CURRENT, ours[CURRENT]);
  write(path, document);
  return { path, before: other ? current : null };
}

/**
 * Removes this data directory's entries from the user's kubeconfig. Returns the kubeconfig's path, or null if nothing
 * was removed.
 */
export function unmergeKubeconfig(directory: DataDirectory): string | null {
  const path = userKubeconfig(directory);
  const text = directory.read('kubeconfig');
  if (text === null || !existsSync(path)) return null;
  const ours = parseDocument(text).toJS();
  const document = read(path);
  const [cluster] = ours.clusters;
  const merged = itemsOf(document, 'clusters').find((item) => item.get('name') === cluster.name);
  if (merged?.getIn(['cluster', 'certificate-authority-data']) !== cluster.cluster['certificate-authority-data'])
    return null;
  const before = contextBefore(document, ours[CURRENT]);
  for (const list of LISTS) for (const { name } of ours[list]) without(document, list, name);
  if (document.get(CURRENT) === ours[CURRENT]) document.set(CURRENT, before);
  write(path, document);
  return path;
}
