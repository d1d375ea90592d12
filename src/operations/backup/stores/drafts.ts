import { readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { currentBoot, processNamespace } from '../../../host/proc.ts';
import { isAlive } from '../../../host/processes.ts';
import { isOwnFile } from './store.ts';

export const DRAFT_SUFFIX = '.part';
/** A draft is the directory of an unfinished backup. This file in a draft identifies the process that is writing it. */
const WRITER = 'writer.json';
/**
 * Matches the names of drafts of backups, log pieces and restore markers. It must not match other files that a user
 * keeps in the store.
 */
export const DRAFT = /(-\d{8}t\d{6}z|^log\..+-[0-9a-f]{4}|^restoring\..+\.until-\d+-\w+)\.part$/;
/** A writer on another host, or in another container, counts as dead after this long without a write. */
export const ABANDONED_MS = 24 * 3_600_000;
/**
 * An empty draft counts as abandoned after this long. The time is short because a live process adds the writer file
 * right after creating the draft.
 */
const EMPTY_MS = 1000;

/** Identifies the host, boot and PID namespace within which a process ID is meaningful. */
const processScope = (): string => [hostname(), currentBoot(), processNamespace()].join(' ');

export async function claimDraft(path: string): Promise<void> {
  await writeFile(join(path, WRITER), JSON.stringify({ scope: processScope(), pid: process.pid }));
}

export const releaseDraft = (path: string): Promise<void> => rm(join(path, WRITER));

async function isAbandoned(path: string): Promise<boolean> {
  const files = await readdir(path);
  if (!files.every(isOwnFile)) return false;
  // Without a known writer, the age of the files decides.
  const text = await readFile(join(path, WRITER), 'utf8').catch(() => '');
  const writer: { readonly scope?: string; readonly pid?: number } = JSON.parse(text || '{}');
  // Perdure before 0.3.0 wrote `scope` with a line break after the boot ID. Ignore it when comparing.
  if (writer.pid !== undefined && writer.scope?.replace('\n', '') === processScope()) return !isAlive(writer.pid);
  const times = await Promise.all(['.', ...files].map(async (file) => (await stat(join(path, file))).mtimeMs));
  const isEmpty = text === '' && files.every((file) => file === WRITER);
  return Date.now() - Math.max(...times) > (isEmpty ? EMPTY_MS : ABANDONED_MS);
}

/**
 * Deletes the drafts of processes that were killed. A draft stays if its state cannot be determined or its deletion
 * fails.
 */
export async function removeAbandonedDrafts(store: string): Promise<void> {
  for (const name of (await readdir(store)).filter((each) => DRAFT.test(each))) {
    const path = join(store, name);
    if (await isAbandoned(path).catch(() => false)) await rm(path, { recursive: true }).catch(() => {});
  }
}
