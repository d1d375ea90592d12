import { ALL_CAPABILITIES, DEFAULT_CAPABILITIES } from '../runtimes/capabilities.ts';
import type { ContainerTemplate } from './container-record.ts';

/** The security settings of a container. */
interface ContainerSecurity {
  readonly privileged: boolean;
  readonly readOnlyRoot: boolean;
  /** Capability names without `CAP_`, or null for all capabilities. */
  readonly capabilities: readonly string[] | null;
  /** Sets no_new_privs, so that the process cannot gain privileges. */
  readonly noNewPrivileges: boolean;
  /** Whether /proc is left unmasked and writable. */
  readonly procUnmasked: boolean;
}

const nameOf = (capability: string): string => capability.toUpperCase().replace(/^CAP_/, '');

/**
 * Applies a securityContext's `add` and `drop` to the default capabilities. The order matches container engines: add
 * `ALL`, drop `ALL`, add the named capabilities, then drop the named capabilities.
 */
function capabilitiesOf(context: ContainerTemplate): readonly string[] | null {
  const add: string[] = (context.capabilities?.add ?? []).map(nameOf);
  const drop: string[] = (context.capabilities?.drop ?? []).map(nameOf);
  if (add.includes('ALL') && drop.length === 0) return null;
  const initial = add.includes('ALL') ? ALL_CAPABILITIES : DEFAULT_CAPABILITIES;
  const has = new Set(drop.includes('ALL') ? [] : initial);
  for (const name of add) if (name !== 'ALL') has.add(name);
  for (const name of drop) if (name !== 'ALL') has.delete(name);
  return [...has].sort();
}

/**
 * Derives a container's security settings from its securityContext. One default is stricter than upstream's: if
 * `allowPrivilegeEscalation` is unset, Perdure blocks privilege escalation, whereas upstream allows it.
 */
export function securityOf(template: ContainerTemplate): ContainerSecurity {
  const context = template.securityContext ?? {};
  const privileged = context.privileged === true;
  const readOnlyRoot = context.readOnlyRootFilesystem === true;
  if (privileged) return { privileged, readOnlyRoot, capabilities: null, noNewPrivileges: false, procUnmasked: true };
  return {
    privileged,
    readOnlyRoot,
    capabilities: capabilitiesOf(context),
    noNewPrivileges: context.allowPrivilegeEscalation !== true,
    procUnmasked: context.procMount === 'Unmasked',
  };
}
