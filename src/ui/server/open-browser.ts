import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OPENER } from '../../host/programs.ts';

/**
 * Opens a link with `$BROWSER` or the default browser. The link contains a secret sign-in code, which other users could
 * read if the link were a command-line argument. The browser is therefore given a private file that redirects to the
 * link. Returns a function that removes the file.
 */
export function openBrowser(link: string, warn: (message: string) => void): () => void {
  const directory = mkdtempSync(join(tmpdir(), 'perdure-ui-'));
  const path = join(directory, 'open.html');
  writeFileSync(path, `<!doctype html><meta http-equiv="refresh" content="0;url=${link}">`, { mode: 0o600 });
  const program = process.env.BROWSER || OPENER;
  spawn(program, [path], { stdio: 'ignore', detached: true })
    .on('error', (error) => warn(`cannot run ${program}: ${error.message}. Open the link yourself.`))
    .unref();
  return () => rmSync(directory, { recursive: true, force: true });
}
