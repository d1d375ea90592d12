import { chmod, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { VolumeLayout } from '../api/shared/volume-layout.ts';

export const LOST_AND_FOUND = 'lost+found';

/**
 * Prepares the root directory of a new volume. The `disk` layout imitates a freshly formatted disk. Otherwise the
 * directory is world-writable, which is safe because its parent has mode 700 and keeps other host users out.
 */
export async function layOut(root: string, layout: VolumeLayout): Promise<void> {
  await chmod(root, layout === 'disk' ? 0o755 : 0o777);
  if (layout === 'disk') await mkdir(join(root, LOST_AND_FOUND), { recursive: true, mode: 0o700 });
}
