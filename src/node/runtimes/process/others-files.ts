import { rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { enterWithOthers, otherUsers } from './other-users.ts';
import { installedShim } from './shim.ts';
import type { Step } from './steps.ts';
import { begin, borrowShim, carryOut } from './tasks.ts';

const hasShim = (): boolean => process.platform === 'linux' && installedShim() !== null;

async function withShim(steps: readonly Step[]): Promise<void> {
  const { shim, giveBack } = borrowShim();
  try {
    const { child, ended } = begin(shim, steps);
    child.stdin.end();
    await ended;
  } finally {
    giveBack();
  }
}

/**
 * Runs one step in the native shim, with access to the files of rootless containers. Those files may be owned by
 * subordinate IDs (subuid(5)) of Perdure's user. Does nothing and returns false if the user has no such IDs.
 */
export async function onFilesOfOthers(step: Step): Promise<boolean> {
  const others = otherUsers();
  if (others !== null) await withShim([...enterWithOthers(others, 'all'), step]);
  return others !== null;
}

const ALL = { recursive: true, force: true } as const;

/** The shim steps that delete `path`. Unlike `rm`, they handle inaccessible directories and other users' files. */
function deleteSteps(path: string): Step[] {
  const others = otherUsers();
  const asOwner: Step[] = others === null ? [] : enterWithOthers(others, 'all');
  return [...asOwner, ['delete', path]];
}

/** Deletes a directory tree, including files that containers wrote as other users. */
export async function removeTree(path: string): Promise<void> {
  await rm(path, ALL).catch(async (error: unknown) => {
    if (!hasShim()) throw error;
    await withShim(deleteSteps(path));
  });
}

/** The synchronous version of `removeTree`. */
export function removeTreeSync(path: string): void {
  try {
    rmSync(path, ALL);
  } catch (error) {
    if (!hasShim()) throw error;
    const { shim, giveBack } = borrowShim();
    try {
      carryOut(shim, deleteSteps(path));
    } finally {
      giveBack();
    }
  }
}
