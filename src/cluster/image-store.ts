import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { type Clock, systemClock } from '../base/clock.ts';
import { parsedObject } from '../base/json.ts';
import { ImageStore } from '../node/images/store/image-store.ts';
import type { Helper } from '../node/images/store/unpack.ts';
import { deleteTree } from '../node/images/store/unpack.ts';
import type { ContainerFile } from '../node/runtimes/process/container.ts';
import { isHostRoot } from '../node/runtimes/process/host-user.ts';
import { runnableShim } from '../node/runtimes/process/shim.ts';
import type { DataDirectory } from './data-directory.ts';

const namesIn = (path: string): string[] => (existsSync(path) ? readdirSync(path) : []);

/** Yields the image layers of every container on every node of the data directory, including exited containers. */
function* usedImages(directory: DataDirectory): Iterable<readonly string[]> {
  for (const node of namesIn(directory.file('nodes')))
    for (const container of namesIn(directory.file('nodes', node, 'containers'))) {
      let text: string;
      try {
        text = readFileSync(directory.file('nodes', node, 'containers', container, 'state.json'), 'utf8');
      } catch {
        continue;
      }
      const file = parsedObject<ContainerFile>(text);
      const own = file?.state?.image.stored?.layers;
      if (own !== undefined) yield own;
      yield* file?.mountedImages ?? [];
    }
}

const helperFor = (directory: DataDirectory): Helper => ({
  shim: runnableShim(directory.path),
  root: isHostRoot(),
});

/** Opens the image store of a data directory. Any process may do so, whether or not Perdure is running there. */
export function imageStoreOf(directory: DataDirectory, clock: Clock = systemClock): ImageStore {
  return new ImageStore({
    directory: directory.file('images'),
    clock,
    helper: helperFor(directory),
    used: () => usedImages(directory),
  });
}

/**
 * Deletes all images. Uses the shim (Perdure's native helper program), because the current user may lack permission to
 * delete some of their files.
 */
export async function deleteImages(directory: DataDirectory): Promise<void> {
  if (existsSync(directory.file('images'))) await deleteTree(directory.file('images'), helperFor(directory));
}
