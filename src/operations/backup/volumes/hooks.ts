import { durationMs } from '../../../base/duration.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { Pod } from '../../base/observed.ts';

export interface Hook {
  readonly container: string;
  readonly command: readonly string[];
  readonly timeoutMs: number;
  /** If an optional hook fails, the backup continues with weaker consistency. */
  readonly isOptional: boolean;
}

type Stage = 'pre' | 'post';
export type Hooks = { readonly [S in Stage]?: Hook | undefined };
type HookCommands = { readonly [S in Stage]?: readonly string[] | undefined };

/** The default timeout of a hook that is defined in annotations. Velero has the same default. */
const ANNOTATION_TIMEOUT = '30s';
const DEFAULT_TIMEOUT_MS = 10 * 60_000;
const DOMAINS = ['perdure.dev', 'velero.io'];

/** Parses a hook's command, which is a JSON array or a single word. */
function commandOf(text: string, where: string): readonly string[] {
  if (!text.trimStart().startsWith('[')) return [text];
  try {
    const words: unknown[] = JSON.parse(text);
    if (words.length > 0 && words.every((word) => typeof word === 'string')) return words;
  } catch {}
  throw new OperationError(`${where} must be a JSON array of strings, such as ["sh", "-c", "sync"]`);
}

function timeoutOf(text: string, where: string): number {
  if (durationMs(text) > 0) return durationMs(text);
  throw new OperationError(`${where} must be a duration such as 90s or 5m, not "${text}"`);
}

/**
 * Reads a hook from a pod's annotations. For example, with the prefix `pre.hook.backup.velero.io`, the command is in
 * `pre.hook.backup.velero.io/command`.
 */
export function annotatedHook({ metadata, spec }: Pod, prefix: string): Hook | undefined {
  const value = (key: string): string | undefined => metadata.annotations?.[`${prefix}/${key}`];
  const where = (key: string): string => `the annotation ${prefix}/${key} of pod ${metadata.name}`;
  const command = value('command');
  if (!command) return undefined;
  return {
    container: value('container') ?? spec.containers[0]!.name,
    command: commandOf(command, where('command')),
    timeoutMs: timeoutOf(value('timeout') ?? ANNOTATION_TIMEOUT, where('timeout')),
    isOptional: value('on-error') === 'Continue',
  };
}

/**
 * Chooses the hooks that run before and after a pod's claims are copied. Both hooks come from the first of these
 * sources that defines at least one:
 * 1. The caller (`given`).
 * 2. Perdure's annotations on the pod.
 * 3. Velero's annotations on the pod.
 * 4. The database's profile.
 */
export function hooksFor(pod: Pod, container: string, given: HookCommands, ofProfile: HookCommands = {}): Hooks {
  const from = (commands: HookCommands) => (stage: Stage) => {
    const command = commands[stage];
    return command && { container, command, timeoutMs: DEFAULT_TIMEOUT_MS, isOptional: false };
  };
  const annotated = DOMAINS.map((domain) => (stage: Stage) => annotatedHook(pod, `${stage}.hook.backup.${domain}`));
  for (const find of [from(given), ...annotated, from(ofProfile)]) {
    const hooks = { pre: find('pre'), post: find('post') };
    if (hooks.pre ?? hooks.post) return hooks;
  }
  return {};
}

/** @throws Error with the end of the hook's stderr */
export async function runHook(
  { client, clock, signal }: Pick<Context, 'client' | 'clock' | 'signal'>,
  namespace: string,
  pod: string,
  { container, command, timeoutMs }: Hook,
): Promise<void> {
  const late = new AbortController();
  const timer = clock.setTimer(timeoutMs, () => late.abort(new Error(`it did not end within ${timeoutMs / 1000} s`)));
  await client
    .exec({ namespace, pod, container, command }, { signal: AbortSignal.any([signal, late.signal]) })
    .finally(() => timer.cancel());
}
