import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { parsedObject } from '../../../base/json.ts';

/**
 * Reads the record of a container or sandbox. If a power loss destroyed the content, deletes the file and returns null.
 * Nothing is lost by that, because the container or sandbox did not survive the power loss either.
 */
export function loadRecord<T extends object>(path: string): T | null {
  const record = existsSync(path) ? parsedObject<T>(readFileSync(path, 'utf8')) : null;
  if (record === null) rmSync(path, { force: true });
  return record as T | null;
}

/** Writes a record atomically. */
export function saveRecord(path: string, value: unknown): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.tmp`, JSON.stringify(value), { mode: 0o600 });
  renameSync(`${path}.tmp`, path);
}
