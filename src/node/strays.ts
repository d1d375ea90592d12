import type { FileSystem } from './files.ts';
import type { Runtime } from './runtimes/runtime.ts';

interface StrayOptions {
  readonly runtime: Runtime;
  readonly files?: FileSystem;
  readonly directory?: string;
}

/**
 * Removes the sandboxes and containers of pods that are no longer in the API. `found` holds the candidates, keyed by
 * pod UID.
 */
export async function removeStrays(
  { runtime, files, directory = '' }: StrayOptions,
  found: { readonly sandboxes: ReadonlyMap<string, object>; readonly containers: ReadonlyMap<string, object> } | null,
  isKnown: (uid: string) => boolean,
): Promise<void> {
  for (const uid of new Set([...(found?.sandboxes.keys() ?? []), ...(found?.containers.keys() ?? [])])) {
    if (isKnown(uid)) continue;
    await runtime.removeSandbox(uid).catch(() => undefined);
    await files?.remove(`${directory}/pods/${uid}`).catch(() => undefined);
  }
}

/**
 * Removes the directories of pods that were deleted while the node was off. `removeStrays` misses those pods, because
 * they have no sandbox.
 */
export async function removeStrayDirectories(
  { files, directory = '' }: StrayOptions,
  isKnown: (uid: string) => boolean,
): Promise<void> {
  for (const uid of (await files?.list(`${directory}/pods`).catch(() => [])) ?? [])
    if (!isKnown(uid)) await files?.remove(`${directory}/pods/${uid}`).catch(() => undefined);
}
