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

/** Layers of the images of all containers there are, on every node of the data directory, also of those that have exited. */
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

/** The images of a data directory; any process may open them, whether Perdure runs on it or not. */
export function imageStoreOf(directory: DataDirectory, clock: Clock = systemClock): ImageStore {
  return new ImageStore({
    directory: directory.file('images'),
    clock,
    helper: helperFor(directory),
    used: () => usedImages(directory),
  });
}

/** Files in images may be such that their user alone cannot delete them. */
export async function deleteImages(directory: DataDirectory): Promise<void> {
  if (existsSync(directory.file('images'))) await deleteTree(directory.file('images'), helperFor(directory));
}
