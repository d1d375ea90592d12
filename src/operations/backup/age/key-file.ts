import { accessSync, closeSync, constants, existsSync, fsyncSync, openSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { isWindows } from '../../../host/platform.ts';
import { OperationError } from '../../base/context.ts';
import { keyText } from './keys.ts';

const unwritable = (error: unknown): OperationError =>
  new OperationError(`the key file cannot be written: ${(error as Error).message}`);

/** The text of a key file, or null if it is yet to be written. @throws OperationError if that would fail */
export function readKeyFileIfAny(file: string): string | null {
  if (existsSync(file)) return keyText(file);
  try {
    accessSync(dirname(file), constants.W_OK);
  } catch (error) {
    throw unwritable(error);
  }
  return null;
}

function syncDirectory(path: string): void {
  // Windows cannot open a directory.
  if (isWindows) return;
  const descriptor = openSync(path, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/** Never overwrites a file. It is on disk when this returns. */
export function writeKeyFile(file: string, text: string): void {
  try {
    const descriptor = openSync(file, 'wx', 0o600);
    try {
      writeFileSync(descriptor, text);
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
    syncDirectory(dirname(file));
  } catch (error) {
    throw unwritable(error);
  }
}
