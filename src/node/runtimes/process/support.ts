import { isHostRoot } from './host-user.ts';
import { type OtherUsers, otherUsers } from './other-users.ts';
import { installedShim } from './shim.ts';
import type { Step } from './steps.ts';
import { tryOut } from './tasks.ts';

/** The container features that this host supports. */
export interface Support {
  /** Whether Perdure runs as the host's root user. Being root only inside a user namespace does not count. */
  readonly root: boolean;
  readonly missing: readonly string[];
  /** The subordinate IDs available to rootless containers. */
  readonly others?: OtherUsers | null;
}

const SAFE_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** The environment of helper processes. It inherits nothing from Perdure or the container. */
export const HELPER_ENVIRONMENT: Readonly<Record<string, string>> = { PATH: SAFE_PATH, LC_ALL: 'C' };

/** The steps that create container-like namespaces. Callers then try a mount there, to see if the host allows it. */
export const namespacesFor = ({ root }: Pick<Support, 'root'>): Step[] =>
  root
    ? [['unshare', 'muip']]
    : [
        ['unshare', 'Umuip'],
        ['map', 0, 0],
      ];

export const withUserXattr = ({ root }: Pick<Support, 'root'>, ...options: string[]): string =>
  [...(root ? [] : ['userxattr']), ...options].join();

const scratchSteps = (root: boolean): Step[] => [...namespacesFor({ root }), ['mount', 'tmpfs', '/tmp', '', '']];

/** Why this process cannot create a container's namespaces and mount in them; null if it can. */
export const namespaceFailure = (root: boolean): string | null => tryOut(scratchSteps(root));

/**
 * Returns the reason why this process cannot mount an overlay, or null if it can. The test makes a real mount, because
 * the kernel may not load the overlay module until then.
 */
export const overlayFailure = (root: boolean): string | null =>
  tryOut([
    ...scratchSteps(root),
    ['mkdir', '/tmp/lower', '755'],
    ['chdir', '/tmp'],
    ['stage', ''],
    ['overlay', '0', '/', withUserXattr({ root }), 0, '', ['/tmp/lower']],
  ]);

/** Tests the features that containers need with a real mount, and lists those that are missing. */
export function detectSupport(): Support {
  const root = isHostRoot();
  if (process.platform !== 'linux') return { root, missing: [`Linux namespaces (this is ${process.platform})`] };
  if (installedShim() === null) return { root, missing: [`a build for this processor (${process.arch})`] };
  const failure = overlayFailure(root);
  if (failure === null) return { root, missing: [], others: otherUsers() };
  const why = namespaceFailure(root);
  if (why === null) return { root, missing: [`overlayfs (${failure})`] };
  return {
    root,
    missing: [root ? `permission to create namespaces (${why})` : `unprivileged user namespaces, or root (${why})`],
  };
}
