import { spawn } from 'node:child_process';

/**
 * Call this in a throwaway cluster's server. When the parent process dies, the server starts the cleanup of dead
 * clusters and exits, so that the pods do not keep running unattended.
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
