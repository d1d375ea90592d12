import { lstatSync } from 'node:fs';
import { join } from 'node:path';
import { type Owners, ROOT } from './owners.ts';

/** A directory in an image whose owner and mode must be set explicitly. */
export interface FolderOwner {
  readonly path: string;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
}

/** An unpacked layer. `implied` lists the directories that appear in its archive only as parents of other paths. */
interface LayerFolders {
  readonly path: string;
  readonly implied: ReadonlySet<string>;
  /** Null if the files on disk have their real owners. */
  readonly owners: Owners | null;
}

/**
 * Finds the directories whose owner and mode an overlay would get wrong. For example, a layer's archive may contain
 * `tmp/file` but no entry for `tmp`. The directory should then keep the owner and mode that a lower layer gave it, but
 * overlayfs always takes them from the highest layer that has the directory. `layers` is ordered top first.
 */
export function ownersOfImplied(layers: readonly LayerFolders[]): FolderOwner[] {
  const all = new Set(layers.flatMap(({ implied }) => [...implied]));
  const found: FolderOwner[] = [];
  for (const path of all) {
    for (const [at, layer] of layers.entries()) {
      const info = lstatSync(join(layer.path, Buffer.from(path, 'latin1').toString('utf8')), { throwIfNoEntry: false });
      if (info === undefined) continue;
      if (!info.isDirectory()) break;
      if (layer.implied.has(path)) continue;
      const [uid, gid] = layer.owners === null ? [info.uid, info.gid] : (layer.owners.get(path) ?? ROOT);
      // This layer specifies the directory's owner and mode. If it is the top layer, the overlay already shows them.
      if (at > 0) found.push({ path, mode: info.mode & 0o7777, uid, gid });
      break;
    }
  }
  return found.filter(({ mode, uid, gid }) => mode !== 0o755 || uid !== 0 || gid !== 0);
}
