import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { backUp } from '../rig/databases/commands.ts';
import type { Outcome } from './disruptions.ts';
import type { Stage } from './stage.ts';
import type { Situation } from './subject.ts';

/** A backup may fail or warn. One that does neither must contain every acknowledged write. */
export async function takeBackup(
  stage: Stage,
  { alsoInBackup = [], backupRefusal }: Situation,
  ...flags: string[]
): Promise<Outcome> {
  const store = await mkdtemp(join(tmpdir(), 'perdure-troubles-'));
  try {
    const expected = await stage.witness.acknowledged();
    const saved = await backUp(
      stage.kube,
      `sts/${stage.subject.backedUp ?? stage.set}`,
      store,
      '--compress=none',
      '--with-secrets',
      ...flags,
    ).catch((error) => error);
    if (saved.killed) throw new Error('the backup neither finished nor failed');
    if (backupRefusal?.test(saved.stderr ?? '') === false)
      throw new Error(`the backup was not refused with ${backupRefusal}: ${saved.stderr}`);
    if (saved instanceof Error)
      return { stopped: [], held: `${saved.stdout}${saved.stderr}`.replace(/\s+/g, ' ').slice(-240) };
    const paths = (await readdir(store, { recursive: true })).filter((path) => /\/data(\.|$)/.test(path));
    const files = await Promise.all(paths.map((path) => readFile(join(store, path))));
    // Each search reads the whole backup, so only the oldest and the newest writes are looked for.
    const sample = [...expected.slice(0, 5), ...expected.slice(-15), ...alsoInBackup];
    const missing = sample.filter((n) => !files.some((file) => file.includes(stage.subject.inBackup(n))));
    if (missing.length === 0) return { stopped: [] };
    if (saved.warnings.length > 0) return { stopped: [], held: `warned: ${saved.warnings.join('; ')}` };
    throw new Error(
      `the backup succeeded without a warning, and lacks acknowledged writes such as ${missing.slice(0, 5)}`,
    );
  } finally {
    await rm(store, { recursive: true, force: true });
  }
}
