import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type Manifest, ManifestError, readObjects, readText, TextError } from '../client/manifests/index.ts';
import { UserError } from './output.ts';

const MANIFEST = /\.(ya?ml|json)$/i;
export const KUSTOMIZATIONS = ['kustomization.yaml', 'kustomization.yml', 'Kustomization'];
const STANDARD_INPUT = 0;
/** The size limit of one file. Parsing takes about thirty times as much memory. */
const MAX_MIB = 32;
const MAX_BYTES = MAX_MIB * 2 ** 20;

interface Source {
  readonly name: string;
  readonly read: () => Uint8Array;
}

/**
 * Returns the sources for one `-f` path. `-` means standard input. A directory with a kustomization is built with
 * kustomize. Any other directory yields its manifest files, without recursion.
 */
function sourcesOf(path: string): Source[] {
  if (path === '-') return [{ name: 'standard input', read: () => readFileSync(STANDARD_INPUT) }];
  let directory: boolean;
  try {
    directory = statSync(path).isDirectory();
  } catch {
    throw new UserError(`-f ${path}: no such file or directory.`);
  }
  const file = (name: string): Source => ({ name, read: () => readFileSync(name) });
  if (!directory) return [file(path)];
  if (KUSTOMIZATIONS.some((name) => existsSync(join(path, name)))) return [{ name: path, read: () => kustomize(path) }];
  const names = readdirSync(path)
    .filter((name) => MANIFEST.test(name))
    .sort();
  if (names.length === 0) throw new UserError(`-f ${path}: no .yaml, .yml or .json file in this directory.`);
  return names.map((name) => file(join(path, name)));
}

/** Builds the kustomization in `directory` with `kubectl kustomize`, and returns the resulting YAML. */
function kustomize(directory: string): Uint8Array {
  try {
    return execFileSync('kubectl', ['kustomize', directory], {
      maxBuffer: MAX_BYTES,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
  } catch (error) {
    const { code, stderr } = error as { readonly code?: string; readonly stderr?: Buffer };
    if (code === 'ENOENT')
      throw new UserError(
        `-f ${directory}: building a kustomization needs kubectl, which is not installed. Install it, or pipe the result: kustomize build ${directory} | perdure up -f -`,
      );
    throw new UserError(`-f ${directory}: kubectl kustomize failed: ${String(stderr ?? error).trim()}`);
  }
}

/**
 * Reads the `-f` paths as kubectl does. Invalid input throws an error that says where the problem is. Lesser problems,
 * such as a duplicate key, go to `warn`.
 */
export async function readManifests(
  paths: readonly string[],
  warn: (text: string) => void = (text) => process.stderr.write(`! ${text}\n`),
): Promise<Manifest[]> {
  const manifests: Manifest[] = [];
  for (const { name, read } of paths.flatMap(sourcesOf)) {
    try {
      const bytes = read();
      if (bytes.length > MAX_BYTES)
        throw new UserError(`${name} exceeds the limit of ${MAX_MIB} MiB. Split it into several files.`);
      for (const manifest of await readObjects(readText(bytes), name)) manifests.push(manifest);
    } catch (error) {
      if (error instanceof TextError) throw new UserError(`${name}: ${error.message}.`);
      if (error instanceof ManifestError) throw new UserError(error.message);
      if ((error as NodeJS.ErrnoException).code === undefined) throw error;
      throw new UserError(`-f ${name}: ${(error as Error).message}`);
    }
  }
  for (const text of manifests.flatMap(({ warnings = [] }) => warnings)) warn(text);
  return manifests;
}
