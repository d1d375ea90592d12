import { type Command, Option } from 'commander';
import { describeFault } from '../cluster/faults/describe.ts';
import type { Evidence, Fault, Faults, FaultTarget } from '../cluster/faults/fault.ts';
import { connectFaults } from '../cluster/faults/remote.ts';
import { FAULT_KINDS, validFault } from '../cluster/faults/validate.ts';
import { durationOf } from './backup-options.ts';
import { type CommonOptions, dataDirectory, requireRunning, withCommon } from './common.ts';
import { type Output, type OutputFormat, outputFor, UserError } from './output.ts';

/** The exit status if a fault could not be injected or had no observable effect. */
const NOT_INJECTED = 3;

interface InjectOptions extends CommonOptions {
  readonly namespace: string;
  readonly from?: readonly string[];
  readonly direction?: string;
  readonly container?: string;
  readonly iops?: string;
  readonly percent?: string;
  readonly delay?: string;
}

/** Reads `pod/db-0 pod/db-1`, `node/node-1` or `zone/a`. */
function targetOf(words: readonly string[], namespace: string): FaultTarget {
  const parts = words.map((word) => /^(pod|node|zone)\/([^/]+)$/.exec(word));
  const kind = parts[0]?.[1];
  if (parts.some((part) => part === null || part[1] !== kind))
    throw new UserError(
      `cannot use "${words.join(' ')}" as a target. Give pod/NAME, node/NAME or zone/NAME, all of one kind.`,
    );
  const names = parts.map((part) => part?.[2] ?? '');
  if (kind === 'pod') return { pods: names.map((name) => `${namespace}/${name}`) };
  return kind === 'node' ? { nodes: names } : { zones: names };
}

function faultOf(kind: string, targets: readonly string[], options: InjectOptions): Fault {
  const { namespace, from, direction, container, iops, percent, delay } = options;
  if (kind === 'delay' && delay === undefined) throw new UserError('delay needs --delay, such as --delay 50ms.');
  return validFault({
    ...{ kind, target: targetOf(targets, namespace), direction, container },
    from: from && targetOf(from, namespace),
    iops: iops && Number(iops),
    percent: percent && Number(percent),
    delayMs: delay && durationOf('--delay')(delay),
  });
}

function faultsOf(options: CommonOptions): Faults {
  const directory = dataDirectory(options);
  requireRunning(directory);
  return connectFaults(directory.path);
}

function printEvidence(evidence: readonly Evidence[], output: Output): void {
  for (const { subject, message } of evidence) output.line(`${subject}: ${message}`);
}

async function inject(kind: string, targets: readonly string[], options: InjectOptions): Promise<void> {
  const fault = faultOf(kind, targets, options);
  const [faults, output] = [faultsOf(options), outputFor(options.output)];
  const result = await faults.inject(fault);
  if (result.status === 'injected') {
    if (fault.kind === 'kill') await faults.heal(result.id);
    output.step(`Injected fault ${result.id}: ${describeFault(fault)}`, result.injectedAt - result.startedAt);
    printEvidence(result.evidence, output);
  } else {
    process.exitCode = NOT_INJECTED;
    if (result.status === 'not-run') output.warn(`Not run: ${describeFault(fault)}: ${result.reason.message}`);
    else output.warn(`Undone, because its effect was not observed: ${describeFault(fault)}: ${result.message}`);
  }
  output.result(result);
}

async function heal(ids: readonly string[], options: CommonOptions & { readonly all?: boolean }): Promise<void> {
  if ((options.all === true) === ids.length > 0) throw new UserError('give either the IDs of faults or --all.');
  const [faults, output] = [faultsOf(options), outputFor(options.output)];
  const wanted = options.all === true ? (await faults.active()).map(({ id }) => id).reverse() : ids;
  const healed = [];
  for (const id of wanted) {
    const started = performance.now();
    const one = await faults.heal(id);
    output.step(`Healed fault ${id}: ${describeFault(one.fault)}`, performance.now() - started);
    printEvidence(
      one.evidence.filter(({ code }) => code === 'PacketsDropped'),
      output,
    );
    healed.push(one);
  }
  if (wanted.length === 0) output.line('No fault is active.');
  output.result({ healed });
}

async function list(options: CommonOptions): Promise<void> {
  const output = outputFor(options.output);
  const active = await faultsOf(options).active();
  for (const { id, fault } of active) output.line(`${id}  ${describeFault(fault)}`);
  if (active.length === 0) output.line('No fault is active.');
  output.result({ active });
}

async function kinds(options: CommonOptions): Promise<void> {
  const output = outputFor(options.output);
  const available = await faultsOf(options).available();
  for (const { kind, notRun } of available) output.line(`${kind.padEnd(12)} ${notRun?.message ?? 'available'}`);
  output.result({ kinds: available });
}

async function sweep(options: { readonly output: OutputFormat }): Promise<void> {
  const output = outputFor(options.output);
  const result = await (await import('../cluster/throwaway/destroy.ts')).sweepThrowaways();
  for (const dataDir of result.swept) output.line(`Removed ${dataDir}`);
  for (const { dataDir, message } of result.failed) output.warn(`Cannot remove ${dataDir}: ${message}`);
  if (result.failed.length > 0) process.exitCode = 1;
  else if (result.swept.length === 0) output.line('Nothing to remove.');
  output.result(result);
}

export function registerFault(program: Command): void {
  const fault = program.command('fault').description('inject real faults into the local cluster, and heal them');
  withCommon(fault.command('inject').description('inject a fault and check its effect'))
    .argument('<kind>', FAULT_KINDS.join(', '))
    .argument('<targets...>', 'pod/NAME, node/NAME or zone/NAME')
    .option('-n, --namespace <name>', 'the namespace of the pods', 'default')
    .option('--from <targets...>', 'partition: the other side; default: all other pods, DNS and the API server')
    .option('--direction <direction>', 'partition: drop only inbound or only outbound packets; default: both')
    .option('-c, --container <name>', 'kill, pause: only this container')
    .option('--iops <n>', 'disk-slow: writes per second, from 1 to 1000')
    .option('--percent <n>', 'packet-loss: the share of packets to drop, from 1 to 100')
    .option('--delay <duration>', 'delay: the delay in each direction, from 1ms to 10s')
    .action(inject);
  withCommon(fault.command('heal').description('heal faults'))
    .argument('[ids...]', 'the IDs that inject and list print')
    .option('--all', 'heal every active fault')
    .action(heal);
  withCommon(fault.command('list').description('list the active faults')).action(list);
  withCommon(
    fault.command('kinds').description('list the kinds of fault, and what this host or user lacks for each'),
  ).action(kinds);
  fault
    .command('sweep')
    .description('remove the throwaway clusters of killed drills and tests')
    .addOption(new Option('-o, --output <format>', 'output format').choices(['text', 'json']).default('text'))
    .action(sweep);
}
