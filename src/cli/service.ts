import { join } from 'node:path';
import { type Command, Option } from 'commander';
import { DataDirectory } from '../cluster/data-directory.ts';
import { packageDirectory } from '../cluster/package-directory.ts';
import type { RunningPid } from '../cluster/service/manage.ts';
import type { Unit } from '../cluster/service/systemd.ts';
import type { UnitScope } from '../cluster/service/unit.ts';
import { isRoot, requireLinux } from '../host/platform.ts';
import { shellQuote } from '../operations/base/text.ts';
import { selfName, withCommon } from './common.ts';
import { type Output, type OutputFormat, outputFor, UserError } from './output.ts';
import { nameOption, startArguments, withStartOptions } from './service-options.ts';
import { useKubeconfig } from './shell-syntax.ts';
import { clusterOptions, type UpOptions } from './up-options.ts';

interface ServiceOptions {
  readonly name: string;
  readonly output: OutputFormat;
}

const scope = (): UnitScope => (isRoot() ? 'system' : 'user');
const runningPid: RunningPid = (dataDir) => new DataDirectory(dataDir).running()?.pid ?? null;

async function openUnit({ name }: ServiceOptions): Promise<Unit> {
  requireLinux('systemd services');
  const { hasSystemd, systemdUnit } = await import('../cluster/service/systemd.ts');
  if (!hasSystemd())
    throw new UserError(
      'this host does not run systemd. Have its service manager run "perdure up" in the foreground, and stop it with SIGTERM.',
    );
  const unit = systemdUnit(`${name}.service`, scope());
  if (unit.scope === 'user')
    await unit.read().catch(({ message }: Error) => {
      throw new UserError(
        `cannot reach this user's systemd instance (${message}). Log in as the user, with ssh rather than su or sudo.`,
      );
    });
  return unit;
}

/**
 * Prints the service's current state, as read from systemd and the data directory. Returns true if the cluster is
 * running under the service.
 */
async function report(unit: Unit, output: Output): Promise<boolean> {
  const { serviceStatus, systemctlCommand } = await import('../cluster/service/manage.ts');
  const { isLingering } = await import('../cluster/service/systemd.ts');
  const status = await serviceStatus(unit, runningPid);
  const lingering = unit.scope === 'user' ? await isLingering() : null;
  const needsLingering = unit.scope === 'user' && lingering !== true;
  output.fact('unit', unit.path);
  output.fact('state', status.running ? `running (pid ${status.pid})` : status.state);
  output.fact('starts', !status.enabled ? 'only by hand' : needsLingering ? 'at login' : 'at boot');
  output.fact('data', status.dataDir);
  output.fact('log', `journalctl ${unit.scope === 'user' ? '--user-unit' : '--unit'} ${unit.name}`);
  if (needsLingering)
    output.warn(
      `${lingering === null ? 'Lingering could not be checked. Without it,' : 'Lingering is off, so'} the cluster stops when you log out, and does not start at boot. Run: sudo loginctl enable-linger "$USER"`,
    );
  if (!status.running && status.pid !== null) output.warn(`The cluster runs outside of the unit (pid ${status.pid}).`);
  if (status.pid === null) output.warn(`The cluster is not running. Run: ${systemctlCommand(unit, 'start')}`);
  output.result({ ...status, lingering });
  return status.running;
}

async function install(
  options: UpOptions & ServiceOptions & { readonly print?: boolean },
  command: Command,
): Promise<void> {
  const output = outputFor(options.output);
  const { dataDir, shutdownGraceMs } = clusterOptions(options);
  const program = { node: process.execPath, script: join(packageDirectory(), 'bin', 'perdure') };
  const spec = { scope: scope(), ...program, dataDir, args: startArguments(command), shutdownGraceMs };
  if (options.print === true) {
    const text = (await import('../cluster/service/unit.ts')).unitText(spec);
    if (options.output === 'text') process.stdout.write(text);
    return output.result({ text });
  }
  const started = performance.now();
  const unit = await openUnit(options);
  const { installService, systemctlCommand } = await import('../cluster/service/manage.ts');
  const { needsRestart } = await installService(unit, spec, runningPid);
  output.step(`Installed ${unit.name}`, performance.now() - started);
  if (needsRestart)
    output.warn(
      `The changes apply after a restart, which restarts all pods. Run: ${systemctlCommand(unit, 'restart')}`,
    );
  if (!(await report(unit, output))) process.exitCode = 1;
  output.fact('next', `${useKubeconfig(new DataDirectory(dataDir).kubeconfig)}; kubectl get nodes`);
}

async function uninstall(options: ServiceOptions): Promise<void> {
  const output = outputFor(options.output);
  const started = performance.now();
  const unit = await openUnit(options);
  const dataDir = await (await import('../cluster/service/manage.ts')).uninstallService(unit);
  output.step(
    `Stopped and removed ${unit.name}; objects and volumes are kept in ${dataDir}`,
    performance.now() - started,
  );
  output.fact('start', `${selfName()} up --data-dir ${shellQuote(dataDir)}`);
  output.result({ removed: unit.path, dataDir });
}

async function status(options: ServiceOptions): Promise<void> {
  if (!(await report(await openUnit(options), outputFor(options.output)))) process.exitCode = 2;
}

/** Registers `perdure service`. Register `up` first, because `service install` reuses the options of `up`. */
export function registerService(program: Command): void {
  const up = program.commands.find((command) => command.name() === 'up')!;
  const service = program.command('service').description('run the local cluster as a systemd service');
  const subcommand = (name: string, description: string): Command =>
    service.command(name).description(description).addOption(nameOption());
  const outputOption = (): Option =>
    new Option('-o, --output <format>', 'output format').choices(['text', 'json']).default('text');
  const installing = subcommand(
    'install',
    'start the cluster now and at boot: a system unit as root, else a user unit',
  );
  withStartOptions(withCommon(installing).option('--print', 'print the unit, and change nothing'), up).action(install);
  subcommand('uninstall', 'stop the service and remove its unit; objects and volumes are kept')
    .addOption(outputOption())
    .action(uninstall);
  subcommand('status', 'show whether the service is running, and whether it starts at boot')
    .addOption(outputOption())
    .action(status);
}
