import { isWindows } from '../host/platform.ts';
import { shellQuote } from '../operations/base/text.ts';

export const SHELLS = ['sh', 'fish', 'powershell', 'cmd'] as const;
export type Shell = (typeof SHELLS)[number];

/**
 * Guesses the user's shell. On Windows, the guess is PowerShell, unless a POSIX shell such as Git Bash has set `SHELL`.
 * In all other cases it is `sh`. Fish needs no detection, because it understands the `export` command printed for `sh`.
 */
const usualShell = (): Shell => (isWindows && !process.env.SHELL ? 'powershell' : 'sh');

/** The command that points kubectl at a kubeconfig. */
export function useKubeconfig(path: string, shell: Shell = usualShell()): string {
  switch (shell) {
    case 'powershell':
      // Escape typographic single quotes as well as the ASCII quote, because PowerShell ends a string at either kind.
      return `$env:KUBECONFIG = '${path.replace(/['\u2018-\u201b]/g, '$&$&')}'`;
    case 'cmd':
      return `set "KUBECONFIG=${path}"`;
    case 'fish':
      return `set -gx KUBECONFIG '${path.replace(/['\\]/g, '\\$&')}'`;
    default:
      return `export KUBECONFIG=${shellQuote(path)}`;
  }
}
