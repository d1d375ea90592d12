import type { Command } from 'commander';
import type { HostCheck } from '../cluster/doctor/checks.ts';
import type { Paint } from '../operations/why/print.ts';
import { type CommonOptions, dataDirectory, withCommon } from './common.ts';
import { outputFor, screenOf } from './output.ts';

const [STATUS_WIDTH, ID_WIDTH] = [8, 16];

function linesOf({ id, status, message, cost, fix = [] }: HostCheck, paint: Paint): string[] {
  const colour = { ok: paint.good, limited: paint.warn, blocked: paint.bad, unknown: paint.dim }[status];
  const detail = (label: string, text: string): string =>
    `${' '.repeat(STATUS_WIDTH + 1)}${paint.dim(label.padEnd(ID_WIDTH))} ${text}`;
  return [
    `${colour(status.padEnd(STATUS_WIDTH))} ${id.padEnd(ID_WIDTH)} ${message}`,
    ...(cost === undefined ? [] : [detail('  cost', cost)]),
    ...fix.map((command, index) => detail(index === 0 ? '  fix' : '', command)),
  ];
}

async function run(options: CommonOptions): Promise<void> {
  const [{ observeHost }, { blockersOf, checkHost }] = await Promise.all([
    import('../cluster/doctor/observe.ts'),
    import('../cluster/doctor/checks.ts'),
  ]);
  const checks = checkHost(await observeHost(dataDirectory(options).path));
  const canRunPods = blockersOf(checks).length === 0;
  if (!canRunPods) process.exitCode = 2;
  if (options.output === 'json') return outputFor('json').result({ canRunPods, checks });
  const { paint } = screenOf();
  const verdict = canRunPods ? 'Real pods can run on this host.' : 'Real pods cannot run on this host.';
  process.stdout.write(`${[...checks.flatMap((check) => linesOf(check, paint)), '', verdict].join('\n')}\n`);
}

export function registerDoctor(program: Command): void {
  withCommon(
    program
      .command('doctor')
      .description('check what this host allows real pods, and show how to fix what it does not'),
  ).action(run);
}
