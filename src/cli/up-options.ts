import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Command, Option } from 'commander';
import type { VolumeLayout } from '../api/shared/volume-layout.ts';
import { durationMs } from '../base/duration.ts';
import { CLOUD_PROVISIONERS } from '../cluster/cloud-provisioners.ts';
import { type ClusterOptions, DEFAULT_OPTIONS, type NetworkMode, type RuntimeName } from '../cluster/options.ts';
import { isRoot } from '../host/platform.ts';
import { DEFAULT_EVICTION, parseThresholds } from '../node/pressure/thresholds.ts';
import { prometheusServers } from '../operations/base/prometheus-servers.ts';
import type { CommonOptions } from './common.ts';
import { UserError } from './output.ts';

/** The options of `up`, as Commander parses them. */
export interface UpOptions extends CommonOptions {
  readonly filename: readonly string[];
  readonly nodes: string;
  readonly zones?: string;
  readonly runtime: RuntimeName;
  readonly network: NetworkMode;
  readonly egress?: boolean;
  readonly resolvConf?: string;
  readonly host: string;
  readonly port: string;
  readonly ephemeral?: boolean;
  readonly wait?: boolean;
  readonly timeout?: string;
  readonly detach?: boolean;
  readonly simulateNodes?: string;
  readonly featureGates?: string;
  readonly images?: string;
  readonly pull?: boolean;
  readonly allowHostPath?: boolean;
  readonly aliasProvisioner?: readonly string[];
  readonly loadBalancers?: boolean;
  readonly prometheus?: readonly string[];
  readonly volumeSnapshots?: boolean;
  readonly loopVolumes?: boolean;
  readonly volumeLayout?: VolumeLayout;
  readonly throwaway?: boolean;
  readonly selfFencing?: boolean;
  readonly evictionHard?: string;
  readonly nodeMonitorGracePeriod: string;
  readonly nodeLeaseDuration: string;
  readonly shutdownGracePeriod: string;
  readonly mergeKubeconfig?: boolean;
}

function wholeNumber(name: string, text: string, min: number, max: number): number {
  const value = Number(text);
  if (!Number.isInteger(value) || value < min || value > max) {
    throw new UserError(`--${name} must be an integer from ${min} to ${max}, not "${text}".`);
  }
  return value;
}

/** Parses a duration of whole seconds, such as 50s, into milliseconds. */
function seconds(name: string, text: string, min: number, max: number): number {
  const ms = durationMs(text);
  if (ms % 1000 !== 0 || ms < min * 1000 || ms > max * 1000)
    throw new UserError(
      `--${name} must be a duration in whole seconds from ${min}s to ${max}s, such as 50s or 1m30s, not "${text}".`,
    );
  return ms;
}

/** Parses feature gates in the form `A=true,B=false`. */
function featureGates(text: string | undefined): Record<string, boolean> {
  const gates: Record<string, boolean> = {};
  for (const part of (text ?? '').split(',').filter((each) => each !== '')) {
    const match = /^(\w+)=(true|false)$/.exec(part);
    if (match === null)
      throw new UserError(`--feature-gates must be a comma-separated list of NAME=true or NAME=false, not "${part}".`);
    gates[match[1]!] = match[2] === 'true';
  }
  return gates;
}

/** Validates the values of `--alias-provisioner`. The value `clouds` expands to CLOUD_PROVISIONERS. */
function provisionerAliases(names: readonly string[]): string[] {
  for (const name of names) {
    if (!/^[A-Za-z0-9][A-Za-z0-9./_-]*$/.test(name))
      throw new UserError(`--alias-provisioner must be the provisioner of a StorageClass, or "clouds", not "${name}".`);
  }
  return [...new Set(names.flatMap((name) => (name === 'clouds' ? CLOUD_PROVISIONERS : [name])))];
}

function evictionHard(text = DEFAULT_EVICTION): string {
  try {
    parseThresholds(text);
    return text;
  } catch (error) {
    throw new UserError(
      `invalid --eviction-hard: ${(error as Error).message}. Use the form ${DEFAULT_EVICTION}, or '' to disable eviction.`,
    );
  }
}

/**
 * The upper limit for `--shutdown-grace-period`. The cluster has to stop within 120 s, because `perdure down` and
 * systemd (for user services) wait no longer than that.
 */
export const MAX_SHUTDOWN_GRACE_S = 90;

export const DEFAULT_TIMEOUT = '10m';

/** How long `--wait` waits, in milliseconds; 0 means no limit. */
export function waitLimit({ timeout = DEFAULT_TIMEOUT }: Pick<UpOptions, 'timeout'>): number {
  return seconds('timeout', timeout, 0, 7 * 86_400);
}

/** The options of `up` that take effect even if the cluster is already running. */
const ANY_TIME: ReadonlySet<string> = new Set([
  'dataDir',
  'output',
  'filename',
  'wait',
  'timeout',
  'detach',
  'mergeKubeconfig',
]);

/** Whether an option of `up` applies only at startup. */
export const isStartOption = (option: Option): boolean => !ANY_TIME.has(option.attributeName());

/** Returns the startup-only flags that the user passed on the command line. */
export function startOptionsGiven(command: Command): string[] {
  return command.options
    .filter(isStartOption)
    .filter((option) => command.getOptionValueSource(option.attributeName()) === 'cli')
    .map((option) => option.long ?? option.flags);
}

/** Validates the options of `up`. Throws a UserError that names the flag and its valid values. */
export function clusterOptions(options: UpOptions): ClusterOptions {
  if (options.loopVolumes === true && !isRoot())
    throw new UserError('--loop-volumes needs root. Run Perdure as root, or omit the flag.');
  if (options.egress === true && options.runtime !== 'process')
    throw new UserError('--egress needs real pods. Use --runtime process, or omit the flag.');
  if (options.resolvConf !== undefined && statSync(options.resolvConf, { throwIfNoEntry: false })?.isFile() !== true)
    throw new UserError(`--resolv-conf: ${options.resolvConf} is not a file.`);
  return {
    ...DEFAULT_OPTIONS,
    dataDir: resolve(options.dataDir),
    ephemeral: options.ephemeral === true,
    host: options.host,
    port: wholeNumber('port', options.port, 0, 65535),
    runtime: options.runtime,
    network: options.network,
    egress: options.egress === true,
    resolvConf: options.resolvConf === undefined ? DEFAULT_OPTIONS.resolvConf : resolve(options.resolvConf),
    nodes: wholeNumber('nodes', options.nodes, 0, 5000),
    zones: (options.zones ?? '').split(',').filter((zone) => zone !== ''),
    simulateNodes: options.simulateNodes ?? null,
    gates: featureGates(options.featureGates),
    images: options.images === undefined ? null : resolve(options.images),
    pull: options.pull ?? null,
    allowHostPath: options.allowHostPath === true,
    provisionerAliases: provisionerAliases(options.aliasProvisioner ?? []),
    loadBalancers: options.loadBalancers === true,
    prometheus: prometheusServers(options.prometheus ?? []),
    volumeSnapshots: options.volumeSnapshots === true,
    loopVolumes: options.loopVolumes === true,
    volumeLayout: options.volumeLayout ?? DEFAULT_OPTIONS.volumeLayout,
    throwaway: options.throwaway === true,
    selfFencing: options.selfFencing === true,
    evictionHard: evictionHard(options.evictionHard),
    nodeMonitorGraceMs: seconds('node-monitor-grace-period', options.nodeMonitorGracePeriod, 1, 86_400),
    nodeLeaseMs: seconds('node-lease-duration', options.nodeLeaseDuration, 4, 3_600),
    shutdownGraceMs: seconds('shutdown-grace-period', options.shutdownGracePeriod, 1, MAX_SHUTDOWN_GRACE_S),
  };
}
