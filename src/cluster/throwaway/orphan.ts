import { spawn } from 'node:child_process';

/**
 * Call this in a throwaway cluster's server, so that its pods do not keep running unattended. When the parent process
 * dies, the server starts `perdure fault sweep` and kills itself. The sweep then removes the cluster.
 */
export function endWithParent(): void {
  const end = (): void => {
    const args = [process.argv[1] ?? '', 'fault', 'sweep'];
    spawn(process.execPath, args, { cwd: '/', detached: true, stdio: 'ignore' });
    process.kill(process.pid, 'SIGKILL');
  };
  if (process.connected) process.once('disconnect', end);
  else end();
}
