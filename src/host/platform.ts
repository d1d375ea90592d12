export const platform: NodeJS.Platform = process.platform;
export const isLinux = platform === 'linux';
export const isWindows = platform === 'win32';

/** Whether this process runs as root. Always false on Windows, which has no user IDs. */
export const isRoot = (): boolean => process.getuid?.() === 0;

/** The advice shown to a user who needs Linux but runs another operating system. */
export const LINUX_ADVICE = 'Run Perdure in a Linux VM: Lima on macOS, or WSL 2 on Windows';

/** Throws unless the host runs Linux. The error advises the user to run Perdure in a Linux VM. */
export function requireLinux(what: string, alternative = ''): void {
  if (isLinux) return;
  const name = isWindows ? 'Windows' : platform === 'darwin' ? 'macOS' : platform;
  throw new Error(`${what} need Linux, and this is ${name}. ${LINUX_ADVICE}.${alternative && ` ${alternative}`}`);
}
