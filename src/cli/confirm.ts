import { openSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { ReadStream } from 'node:tty';
import { TERMINAL } from '../host/programs.ts';
import { printable, UserError } from './output.ts';

/**
 * Returns a stream that reads from the user's terminal, or null if there is no terminal. If standard input is
 * redirected, for example to pipe in a manifest, the terminal device is opened directly.
 */
function terminal(): NodeJS.ReadStream | null {
  if (process.stdin.isTTY) return process.stdin;
  try {
    return process.stderr.isTTY ? (new ReadStream(openSync(TERMINAL, 'r')) as NodeJS.ReadStream) : null;
  } catch {
    return null;
  }
}

/**
 * Shows a plan on stderr and asks whether to continue, unless `yes` is set. Returns null if there is no terminal to ask
 * on.
 */
async function prompt(plan: readonly string[], yes: boolean, signal?: AbortSignal): Promise<boolean | null> {
  process.stderr.write(`${plan.map(printable).join('\n')}\n`);
  if (yes) return true;
  const input = terminal();
  if (input === null) return null;
  process.stderr.write('Continue? [y/N] ');
  const lines = createInterface({ input, ...(signal && { signal }) });
  const answer = await new Promise<string>((resolve) => lines.once('line', resolve).once('close', () => resolve('')));
  lines.close();
  input.unref();
  return /^y(es)?$/i.test(answer.trim());
}

/** Asks the user to confirm a plan. Without a terminal, `--yes` is required. */
export async function confirmPlan(plan: readonly string[], yes: boolean, signal?: AbortSignal): Promise<boolean> {
  const answer = await prompt(plan, yes, signal);
  if (answer === null) throw new UserError('there is no terminal to confirm on; nothing was changed. Pass --yes.');
  return answer;
}

/**
 * Asks the user to confirm a plan if there is a terminal, and otherwise proceeds. Without a prompt, only `summary` is
 * shown, because the progress names each step as it begins.
 */
export async function confirmIfInteractive(
  plan: readonly string[],
  yes: boolean,
  signal?: AbortSignal,
  summary = plan,
): Promise<boolean> {
  const asks = !yes && (process.stdin.isTTY || process.stderr.isTTY);
  return (await prompt(asks ? plan : summary, yes, signal)) ?? true;
}
