import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { OBSERVER } from '../../api/shared/node-failure.ts';
import type { HttpClient } from '../../client/http.ts';
import { requireLinux } from '../../host/platform.ts';
import { isHostRoot } from '../../node/runtimes/process/host-user.ts';
import { readText } from '../../node/runtimes/process/processes.ts';
import { connect } from '../connect.ts';
import { DataDirectory } from '../data-directory.ts';
import { hasLoopDevices } from '../faults/availability.ts';
import { connectFaults } from '../faults/remote.ts';
import { hostTool } from '../host-tool.ts';
import { mountPoints } from '../mounts.ts';
import { packageDirectory } from '../package-directory.ts';
import { borrowImages } from './borrow-images.ts';
import { destroy, sweepThrowaways } from './destroy.ts';
import { claimNew, throwawayRoot } from './owners.ts';
import type { NodeTimings, ThrowawayCluster, ThrowawayOptions } from './throwaway-cluster.ts';

const TIMINGS: NodeTimings = { nodeLeaseMs: 8_000, nodeMonitorGraceMs: 14_000 };
const ZONES = ['a', 'b', 'c'];

const canMakeLoopVolumes = async (): Promise<boolean> =>
  isHostRoot() &&
  hasLoopDevices() &&
  hostTool('mkfs.ext4', ['-V']).then(
    () => true,
    () => false,
  );

/** Resolves when the server reports that its nodes are registered. */
function whenReady(server: ChildProcess, directory: DataDirectory): Promise<void> {
  return new Promise((done, fail) => {
    const failure = (why: string): void => fail(new Error(`the throwaway cluster failed to start: ${why}`));
    server.on('message', ({ ready, failed }: { readonly ready?: boolean; readonly failed?: string }) => {
      if (ready === true) done();
      if (failed !== undefined) failure(failed);
    });
    server.once('error', fail);
    server.once('exit', (code, signal) =>
      failure(readText(directory.log)?.slice(-1000) || `exit status ${signal ?? code}`),
    );
  });
}

async function flush(directory: DataDirectory): Promise<void> {
  const mounts = mountPoints().filter((path) => dirname(path) === directory.file('volumes'));
  for (const path of mounts) await hostTool('sync', ['-f', path]);
}

function startServer(directory: DataDirectory, flags: readonly string[]): ChildProcess {
  const log = directory.openLog();
  const args = [
    join(packageDirectory(), 'bin', 'perdure'),
    'up',
    '--throwaway',
    '--data-dir',
    directory.path,
    ...flags,
  ];
  // The server is detached, so that Ctrl-C reaches only this process.
  const server = spawn(process.execPath, args, {
    cwd: directory.path,
    detached: true,
    stdio: ['ignore', log, log, 'ipc'],
    env: { ...process.env, ...(process.env.TMPDIR ? { TMPDIR: resolve(process.env.TMPDIR) } : {}) },
  });
  closeSync(log);
  return server;
}

/**
 * Starts a temporary cluster with real pods for fault injection. Throwaway clusters that dead processes left behind are
 * removed first. If the calling process dies without calling `stop`, the new cluster removes itself.
 */
export async function startThrowaway(options: ThrowawayOptions = {}): Promise<ThrowawayCluster> {
  requireLinux('drills and throwaway clusters run real pods, which');
  const { nodes = 3, zones = ZONES, imagesFrom, images, pull } = options;
  const timings = { ...TIMINGS, ...options.timings };
  const [{ swept, failed }, loopVolumes] = await Promise.all([sweepThrowaways(), canMakeLoopVolumes()]);
  for (const { dataDir, message } of failed)
    process.emitWarning(`cannot remove the throwaway cluster in ${dataDir}: ${message}`);
  const claim = claimNew(throwawayRoot());
  const directory = new DataDirectory(claim.dataDir);
  let clients: readonly [HttpClient, HttpClient] | null = null;
  let stopping: Promise<void> | null = null;
  const stop = (): Promise<void> => {
    for (const client of clients ?? []) client.close();
    stopping ??= destroy(claim);
    return stopping;
  };
  try {
    directory.begin();
    if (imagesFrom !== undefined) borrowImages(imagesFrom, directory.path);
    const server = startServer(directory, [
      ...['--ephemeral', '--nodes', String(nodes), '--zones', zones.join(), '--alias-provisioner', 'clouds'],
      ...[
        '--node-lease-duration',
        `${timings.nodeLeaseMs}ms`,
        '--node-monitor-grace-period',
        `${timings.nodeMonitorGraceMs}ms`,
      ],
      // Disable eviction, so that a host that is low on disk space does not add evictions to the injected faults.
      ...['--eviction-hard', ''],
      ...(loopVolumes ? ['--loop-volumes'] : []),
      ...(images === undefined ? [] : ['--images', resolve(images)]),
      ...(pull === undefined ? [] : [pull ? '--pull' : '--no-pull']),
      ...(options.flags ?? []),
    ]);
    await whenReady(server, directory);
    clients = await Promise.all([
      connect(directory),
      connect(directory, { user: OBSERVER, groups: ['system:masters'] }),
    ]);
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    ...{ client: clients[0], observer: clients[1], timings, loopVolumes, swept, stop },
    flush: () => flush(directory),
    kubeconfig: directory.kubeconfig,
    dataDir: directory.path,
    nodes: Array.from({ length: nodes }, (_, index) => ({
      name: `node-${index + 1}`,
      zone: zones[index % zones.length] ?? '',
    })),
    faults: connectFaults(directory.path),
  };
}
