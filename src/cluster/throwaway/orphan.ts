import { spawn } from 'node:child_process';

/** In a throwaway cluster's server: when its owner dies, starts a sweep and exits, so that its pods do not run on unattended. */
export function endWithParent(): void {
  const end = (): void => {
    const args = [process.argv[1] ?? '', 'fault', 'sweep'];
    spawn(process.execPath, args, { cwd: '/', detached: true, stdio: 'ignore' });
    process.kill(process.pid, 'SIGKILL');
  };
  if (process.connected) process.once('disconnect', end);
  else end();
}
