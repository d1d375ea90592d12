// What each trial has tested, and on which versions, for the manual's table. tests/verified.json says whether that counts.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, afterEach } from 'vitest';
import { fingerprintOf } from '../../../tools/profile-fingerprint.mjs';

const results = join(import.meta.dirname, '../../databases/results');

/** Only `npm run verify` sets this, so no narrowed run becomes a claim. */
export const IS_RECORDED = process.env.PERDURE_RECORD !== undefined;

interface Claim {
  readonly profile: string;
  /**
   * Names a further test of the profile, such as one of another version. CI repeats only the variant `backup`, whose folder is the
   * profile's `backup` subfolder.
   */
  readonly variant?: string;
  /** Under src/operations/databases. */
  readonly folder: string;
  readonly versions: readonly string[];
  readonly tested: readonly string[];
}

export function writeResult(
  { profile, variant, folder, versions, tested }: Claim,
  test: string,
  fingerprint: string,
): void {
  if (!IS_RECORDED) return;
  mkdirSync(results, { recursive: true });
  const result = { profile, variant, folder, test, versions, tested, fingerprint };
  writeFileSync(
    join(results, `${variant ? `${profile}.${variant}` : profile}.json`),
    `${JSON.stringify(result, null, 2)}\n`,
  );
}

/** Records that the short form passed on this source. The claims stay those of the last full trial. */
export function writeShortResult(name: string, shortFingerprint: string): void {
  if (process.env.PERDURE_UPSTREAM) return;
  const file = join(results, `${name}.json`);
  writeFileSync(file, `${JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), shortFingerprint }, null, 2)}\n`);
}

/** Call it in a `describe`. The claim is recorded if all its tests pass, apart from those that skip themselves. */
export function recordIfPassed(claim: Claim, isShort = false): void {
  const fingerprint = fingerprintOf(claim.folder);
  let last = null;
  afterEach(({ task }) => {
    last = task;
  });
  afterAll(() => {
    const isComplete = last?.suite.tasks.every(({ result }) => result !== undefined && result.state !== 'fail');
    if (!isComplete) return;
    if (isShort) writeShortResult([claim.profile, claim.variant].filter(Boolean).join('.'), fingerprint);
    else writeResult(claim, basename(last.file.filepath), fingerprint);
  });
}
