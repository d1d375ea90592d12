// `switchover --to-context`.

import type { Command } from 'commander';
import type { PlannedStep } from '../operations/base/context.ts';
import { cutOver } from '../operations/protect/standby/cut-over.ts';
import { exitStatusOf } from '../operations/protect/verdict.ts';
import type { Options } from './change.ts';
import { confirmIfInteractive } from './confirm.ts';
import { operate, printResult } from './operation.ts';
import { UserError } from './output.ts';
import { resultLines } from './protect-text.ts';
import { reach } from './reach.ts';
import { servingHookOf } from './serving-hook.ts';

export interface CutOverFlags extends Options {
  readonly toContext?: string;
  readonly toKubeconfig?: string;
  readonly onServing?: string;
}

const numbered = (steps: readonly PlannedStep[]): readonly string[] =>
  steps.map(({ description }, index) => `${index + 1}. ${description}`);

export async function runCutOver(name: string, options: CutOverFlags, command: Command): Promise<void> {
  const { toContext: context, toKubeconfig: kubeconfig = options.kubeconfig, yes = false } = options;
  const other = { ...options, context, kubeconfig } as Options;
  const { client } = await reach(other);
  const result = await operate(options, command, (given, own) =>
    cutOver(
      {
        ...options,
        namespace: options.namespace ?? own,
        name,
        onServing: servingHookOf(options.onServing, other),
        confirm: (steps) =>
          confirmIfInteractive(numbered(steps), yes, given.signal, [
            `cut sts/${name} over to ${context ?? kubeconfig}`,
          ]),
      },
      given,
      { client },
    ),
  ).finally(() => client.close());
  const { namespace, pauseSeconds, protection, steps } = result;
  if (protection === null) return printResult(options, result, numbered(steps));
  const pause = pauseSeconds === undefined ? '' : `, after a pause of at most ${pauseSeconds} s`;
  printResult(other, result, [
    `${namespace}/${name} now leads in ${context ?? kubeconfig}${pause}. The old cluster holds it, and keeps its standby`,
    ...resultLines(protection),
  ]);
  const status = exitStatusOf(protection);
  if (status === 2) process.exitCode = status;
  if (status === 1)
    throw new UserError(
      'it serves in the other cluster, but is not known to be protected. Fix the cause, then run "perdure protect" there.',
    );
}
