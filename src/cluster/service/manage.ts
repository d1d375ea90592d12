import { shellQuote } from '../../operations/base/text.ts';
import type { Unit, UnitState } from './systemd.ts';
import { originOf, type UnitSpec, unitText } from './unit.ts';

/** The pid of the cluster that runs in a data directory, or null. */
export type RunningPid = (dataDir: string) => number | null;

export interface ServiceStatus {
  readonly unit: string;
  readonly scope: Unit['scope'];
  readonly path: string;
  readonly dataDir: string;
  readonly enabled: boolean;
  /** systemd's ActiveState. */
  readonly state: string;
  /** Whether the unit is active, and its process is the one that runs the cluster. */
  readonly running: boolean;
  /** The process that runs the cluster, whether or not the unit started it. */
  readonly pid: number | null;
}

export const systemctlCommand = ({ scope, name }: Unit, verb: string): string =>
  `systemctl ${scope === 'user' ? '--user ' : ''}${verb} ${name}`;

/** The unit's data directory, or null if it is not installed. Throws if Perdure did not write the unit or it was edited. */
function installedFor({ path }: Unit, { text, otherFile }: UnitState): string | null {
  const origin = text === null ? null : originOf(text);
  if (otherFile !== null || origin?.kind === 'foreign')
    throw new Error(`Perdure did not write ${otherFile ?? path}; nothing was changed. Choose another --name.`);
  if (origin?.kind === 'edited')
    throw new Error(
      `${path} was edited after Perdure wrote it; nothing was changed. Manage it with systemctl, or delete it and install again.`,
    );
  return origin?.kind === 'ours' ? origin.dataDir : null;
}

function requireInstalled(unit: Unit, state: UnitState): string {
  const dataDir = installedFor(unit, state);
  if (dataDir !== null) return dataDir;
  throw new Error(
    `the ${unit.scope} unit ${unit.name} is not installed. Run "perdure service install", or check --name.`,
  );
}

export async function serviceStatus(unit: Unit, runningPid: RunningPid): Promise<ServiceStatus> {
  const state = await unit.read();
  const dataDir = requireInstalled(unit, state);
  const pid = runningPid(dataDir);
  const running = state.activeState === 'active' && pid === state.mainPid;
  const { name, scope, path } = unit;
  return { unit: name, scope, path, dataDir, enabled: state.isEnabled, state: state.activeState, running, pid };
}

/** Stops a unit, even one that is waiting to restart, and resets its failed state and start limit. */
async function stop(unit: Unit): Promise<void> {
  if ((await unit.read()).activeState !== 'inactive') await unit.control('stop');
  if ((await unit.read()).activeState === 'failed') await unit.control('reset-failed');
}

async function start(unit: Unit, runningPid: RunningPid): Promise<void> {
  await unit.control('start');
  if (!(await serviceStatus(unit, runningPid)).running) throw new Error('its process does not run the cluster');
}

/**
 * Writes the unit file, then starts and enables the service. If the service fails to start, the previous file is
 * restored. A service that is already running is not restarted: `needsRestart` then tells the caller whether the unit
 * file has changed.
 */
export async function installService(
  unit: Unit,
  spec: UnitSpec,
  runningPid: RunningPid,
): Promise<{ readonly needsRestart: boolean }> {
  const text = unitText(spec);
  const before = await unit.read();
  const dataDir = installedFor(unit, before);
  if (dataDir !== null && dataDir !== spec.dataDir)
    throw new Error(
      `${unit.name} runs the cluster in ${dataDir}; nothing was changed. Choose another --name, or run "perdure service uninstall" first.`,
    );
  const pid = runningPid(spec.dataDir);
  if (pid !== null && pid !== before.mainPid)
    throw new Error(
      `the cluster is already running outside of ${unit.name} (pid ${pid}). Stop it with "perdure down --data-dir ${shellQuote(spec.dataDir)}", then run this command again.`,
    );
  if (pid === null && before.mainPid !== 0)
    throw new Error(`${unit.name} is starting or stopping; nothing was changed. Wait, then run this command again.`);
  await unit.write(text);
  if (pid === null) {
    await stop(unit);
    await start(unit, runningPid).catch(async (error: Error) => {
      const journal = await unit.journal();
      await stop(unit);
      await unit.write(before.text);
      const undone = before.text === null ? 'was not installed' : 'keeps its previous options';
      throw new Error(`${unit.name} failed to start, and ${undone}.\n${journal.trim() || error.message}`);
    });
  }
  await unit.control('enable');
  return { needsRestart: pid !== null && text !== before.text };
}

/** Stops the service, then deletes its unit. Returns the data directory, which is not touched. */
export async function uninstallService(unit: Unit): Promise<string> {
  const dataDir = requireInstalled(unit, await unit.read());
  await stop(unit);
  await unit.control('disable');
  await unit.write(null);
  return dataDir;
}
