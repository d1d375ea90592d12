import { ALL_CAPABILITIES, DEFAULT_CAPABILITIES } from '../capabilities.ts';
import { type ContainerSpec, RuntimeError } from '../runtime.ts';
import type { Step } from './steps.ts';
import type { Support } from './support.ts';

export interface Identity {
  readonly uid: number;
  readonly gid: number;
  readonly groups: readonly number[];
}

/** A process's capabilities and no_new_privs flag. */
export interface Privileges {
  /** Names without `CAP_`, or null for all capabilities. */
  readonly capabilities: readonly string[] | null;
  readonly noNewPrivileges: boolean;
}

/** The defaults for a container that specifies none. */
export const DEFAULT_PRIVILEGES: Privileges = { capabilities: DEFAULT_CAPABILITIES, noNewPrivileges: true };

export function privilegesOf(spec: ContainerSpec): Privileges {
  if (spec.privileged) return { capabilities: null, noNewPrivileges: false };
  const { capabilities = DEFAULT_CAPABILITIES, noNewPrivileges = true } = spec;
  return { capabilities, noNewPrivileges };
}

/** Converts capabilities to a hexadecimal bit mask. Throws RuntimeError for an unknown capability. */
function maskOf(capabilities: readonly string[] | null): string {
  if (capabilities === null) return 'ffffffffffffffff';
  let mask = 0n;
  for (const name of capabilities) {
    const number = ALL_CAPABILITIES.indexOf(name);
    if (number < 0)
      throw new RuntimeError(
        'CreateContainerError',
        `failed to generate container spec: unknown capability "CAP_${name}"`,
      );
    mask |= 1n << BigInt(number);
  }
  return mask.toString(16);
}

/**
 * Returns the shim steps that set a container process's user and capabilities. In rootless mode, the user namespace's
 * ID map already sets the user, and the capabilities apply only inside that namespace.
 *
 * For a pod without a network namespace, pass the pod's IP as `address`. The shim then redirects wildcard binds to that
 * IP (`native/address.c`).
 */
export function userSteps(support: Support, identity: Identity, privileges: Privileges, address?: string): Step[] {
  const { uid, gid, groups } = identity;
  return [
    ...(address === undefined ? [] : [['address', address] as const]),
    ...(support.root ? [['user', uid, gid, groups] as const] : []),
    ['rights', maskOf(privileges.capabilities), privileges.noNewPrivileges ? 1 : 0],
  ];
}
