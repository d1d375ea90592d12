// `perdure operator` as a process of the host. It logs to operator.log in the cluster's directory.
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { type FaultyCluster, PROGRAM } from '../../rig/failover/cluster.ts';

const RESTART_MS = 1000;

/** It is started again whenever it ends, as by a Deployment. */
export class Operator {
  #child: ChildProcess | undefined;
  #isStopped = false;

  start({ directory }: FaultyCluster): void {
    const launch = (): void => {
      if (this.#isStopped) return;
      const log = openSync(directory.file('operator.log'), 'a');
      const args = [PROGRAM, 'operator', '--kubeconfig', directory.kubeconfig];
      this.#child = spawn(process.execPath, args, { stdio: ['ignore', log, log] });
      this.#child.once('exit', () => setTimeout(launch, RESTART_MS));
      closeSync(log);
    };
    launch();
  }

  kill(): void {
    this.#child?.kill('SIGKILL');
  }

  stop(): void {
    this.#isStopped = true;
    this.kill();
  }
}
