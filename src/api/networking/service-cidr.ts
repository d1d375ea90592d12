import type { FieldErrors } from '../../schema/field-errors.ts';
import { quote } from '../../schema/field-errors.ts';
import type { KubeObject } from '../../schema/object.ts';
import { defineKind } from '../generic.ts';
import { eachItem, IMMUTABLE } from '../shared/checks.ts';
import { formatNetwork, parseCidr, validateCidr } from '../shared/cidr.ts';
import { AGE, NAME, text } from '../shared/columns.ts';
import { formatIp } from '../shared/ip.ts';
import { takeStatusAlone, validateImmutable } from '../shared/transitions.ts';

const FIELD = 'spec.cidrs';

function validate(object: KubeObject, errors: FieldErrors): void {
  const cidrs: readonly string[] = object.spec?.cidrs ?? [];
  if (cidrs.length === 0) errors.required(FIELD, 'at least one CIDR required');
  if (cidrs.length > 2) {
    errors.invalid(FIELD, { CIDRs: cidrs }, 'may only hold up to 2 values');
    return;
  }
  const [first, second] = cidrs.map((text, i) => {
    const cidr = parseCidr(text);
    validateCidr(text, `${FIELD}[${i}]`, errors);
    if (cidr?.ip.family === 'IPv6' && text !== `${formatIp(cidr.ip)}/${cidr.bits}`)
      errors.invalid(`${FIELD}[${i}]`, text, `must be in canonical form (${quote(formatNetwork(cidr))})`);
    return cidr?.ip.family;
  });
  if (first !== undefined && first === second)
    errors.invalid(
      FIELD,
      cidrs,
      'may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64',
    );
}

/** Rejects any change to `spec.cidrs`, except for appending a second CIDR of the other IP family. */
function validateUpdate(object: KubeObject, old: KubeObject, errors: FieldErrors): void {
  const cidrs: readonly string[] = object.spec?.cidrs ?? [];
  const before: readonly string[] = old.spec?.cidrs ?? [];
  const added = before.length === 1 && cidrs.length === 2;
  if (!added && cidrs.length !== before.length) errors.invalid(FIELD, object.spec?.cidrs ?? null, IMMUTABLE);
  else eachItem(before, FIELD, (text, at, i) => validateImmutable(cidrs[i], text, at, errors));
  if (added) validate(object, errors);
}

export const serviceCidr = defineKind({
  group: 'networking.k8s.io',
  version: 'v1',
  kind: 'ServiceCIDR',
  plural: 'servicecidrs',
  namespaced: false,
  create: {
    prepare(draft) {
      draft.status = {};
    },
    validate,
  },
  metadataOnUpdate: ['change'],
  update: { validate: validateUpdate },
  status: { prepare: takeStatusAlone },
  resetFields: { status: [['metadata'], ['spec']] },
  columns: [NAME, text('CIDRs', (o) => (o.spec?.cidrs ?? []).join(',')), AGE],
});
