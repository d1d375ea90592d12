import { deepEqual } from '../../base/json.ts';
import { FieldErrors, invalidStatus } from '../../schema/field-errors.ts';
import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { eachItem } from '../shared/checks.ts';
import { ipFamily } from '../shared/ip.ts';
import type { Json } from '../shared/json.ts';
import { validateClusterIpFields } from './service-ips.ts';

function checkPolicy({ spec }: Draft, old: Json, errors: FieldErrors): void {
  const refuse = (why: string): void => errors.invalid('spec.ipFamilyPolicy', spec.ipFamilyPolicy, why);
  for (const [list, one, many] of [
    ['clusterIPs', 'cluster IP', 'cluster IPs'],
    ['ipFamilies', 'IP family', 'IP families'],
  ] as const) {
    if (spec.ipFamilyPolicy !== 'SingleStack') {
      if (spec[list]?.length < old?.[list]?.length) refuse(`must be 'SingleStack' to release the secondary ${one}`);
    } else if (spec[list]?.length === 2) {
      // The policy is SingleStack, but the list has two entries. If the update left the list unchanged, drop the second
      // entry instead of rejecting the update.
      if (deepEqual(spec[list], old?.[list])) spec[list] = spec[list].slice(0, 1);
      else refuse(`must be 'RequireDualStack' or 'PreferDualStack' when multiple ${many} are specified`);
    }
  }
}

/** Whether the Service is PreferDualStack and the update changes none of its IP-related fields. */
const keepsPreferredFamilies = (spec: Json, old: Json): boolean =>
  spec.ipFamilyPolicy === 'PreferDualStack' &&
  ['ipFamilyPolicy', 'type', 'clusterIP', 'clusterIPs', 'ipFamilies'].every((field) =>
    deepEqual(spec[field], old[field]),
  );

/**
 * Fills in `ipFamilyPolicy` and `ipFamilies` of a Service with a cluster IP, for an IPv4-only cluster (KEP-563).
 * @throws StatusError 422 if the Service requires IPv6 or dual stack
 */
export function fillFamilies(draft: Draft, old: KubeObject | null): void {
  const { spec } = draft;
  if (old !== null && keepsPreferredFamilies(spec, old.spec)) return;
  const errors = new FieldErrors();
  const refuseIfAny = (): void => {
    if (errors.list.length > 0)
      throw invalidStatus({ group: '', kind: 'Service' }, draft.metadata.name ?? '', errors.list);
  };
  // A headless Service without a selector may have either IP family, because no address is allocated for it.
  const bare = spec.clusterIP === 'None' && spec.selector === undefined;
  spec.ipFamilyPolicy ??= old?.spec.ipFamilyPolicy ?? (bare ? 'RequireDualStack' : 'SingleStack');
  validateClusterIpFields(draft as KubeObject, errors);
  refuseIfAny();
  checkPolicy(draft, old?.spec, errors);
  const families: string[] = [...(spec.ipFamilies ?? [])];
  eachItem(spec.clusterIPs, 'spec.clusterIPs', (address, at, i) => {
    if (address === 'None' || i < families.length) return;
    families.push(`IPv${ipFamily(address)}`);
    if (families[i] === 'IPv6') errors.invalid(at, spec.clusterIPs, 'IPv6 is not configured on this cluster');
  });
  refuseIfAny();
  if (families.length === 0) families.push('IPv4');
  if (!bare) {
    if (spec.ipFamilyPolicy === 'RequireDualStack') {
      errors.invalid(
        'spec.ipFamilyPolicy',
        spec.ipFamilyPolicy,
        'this cluster is not configured for dual-stack services',
      );
    }
    eachItem(families, 'spec.ipFamilies', (family, at) => {
      if (family !== 'IPv4') errors.invalid(at, family, 'not configured on this cluster');
    });
    refuseIfAny();
  } else if (spec.ipFamilyPolicy !== 'SingleStack' && families.length < 2)
    families.push(families[0] === 'IPv4' ? 'IPv6' : 'IPv4');
  spec.ipFamilies = families;
}
