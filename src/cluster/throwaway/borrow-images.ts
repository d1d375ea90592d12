import { copyFileSync, existsSync, mkdirSync, readdirSync, realpathSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Makes the images of the data directory `from` available in the data directory `to`, without changing `from`. Metadata
 * is copied and layers are symlinked. Deleting a linked layer deletes only the link.
 */
export function borrowImages(from: string, to: string): void {
  if (!existsSync(join(from, 'images'))) return;
  const [source, target] = [realpathSync(join(from, 'images')), join(to, 'images')];
  mkdirSync(target, { mode: 0o700 });
  if (existsSync(join(source, 'pull'))) copyFileSync(join(source, 'pull'), join(target, 'pull'));
  for (const folder of ['names', 'layers', 'owned'].filter((name) => existsSync(join(source, name)))) {
    mkdirSync(join(target, folder), { mode: 0o700 });
    for (const entry of readdirSync(join(source, folder), { withFileTypes: true })) {
      const paths = [join(source, folder, entry.name), join(target, folder, entry.name)] as const;
      if (entry.isDirectory()) symlinkSync(...paths);
      else if (entry.name.endsWith('.json')) copyFileSync(...paths);
    }
  }
}
