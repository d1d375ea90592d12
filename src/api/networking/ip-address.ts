import { pathSegment } from '../../base/names.ts';
import { type FieldErrors, quote } from '../../schema/field-errors.ts';
import type { KubeObject } from '../../schema/object.ts';
import { defineKind } from '../generic.ts';
import { requiredName } from '../shared/checks.ts';
import { parseIp } from '../shared/cidr.ts';
import { NAME, text } from '../shared/columns.ts';
import { formatIp } from '../shared/ip.ts';
import { validateImmutable } from '../shared/transitions.ts';
import { validateSubdomain } from '../shared/validation.ts';

const nameRule = (name: string): readonly string[] => {
  const ip = parseIp(name);
  if (ip === null) return ['must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)'];
  if (formatIp(ip) === name) return [];
  if (ip.family === 'IPv6') return [`must be in canonical form (${quote(formatIp(ip))})`];
  return [name.includes(':') ? 'must not be an IPv4-mapped IPv6 address' : 'must not have leading 0s'];
};

function validate(object: KubeObject, errors: FieldErrors): void {
  const field = 'spec.parentRef';
  const ref = object.spec?.parentRef;
  if (ref === undefined) {
    errors.required(field);
    return;
  }
  if (ref.group) validateSubdomain(ref.group, `${field}.group`, errors);
  requiredName(ref.resource, pathSegment, `${field}.resource`, errors);
  requiredName(ref.name, pathSegment, `${field}.name`, errors);
  if (ref.namespace) requiredName(ref.namespace, pathSegment, `${field}.namespace`, errors);
}

function parentText(object: KubeObject): string {
  const { group = '', resource = '', namespace = '', name = '' } = object.spec?.parentRef ?? {};
  return [group === '' ? resource : `${resource}.${group}`, namespace, name].filter((part) => part !== '').join('/');
}

export const ipAddress = defineKind({
  group: 'networking.k8s.io',
  version: 'v1',
  kind: 'IPAddress',
  plural: 'ipaddresses',
  shortNames: ['ip'],
  namespaced: false,
  nameRule,
  create: { validate },
  update: {
    validate(object, old, errors) {
      validate(object, errors);
      validateImmutable(object.spec?.parentRef, old.spec?.parentRef, 'spec.parentRef', errors);
    },
  },

  columns: [NAME, text('ParentRef', parentText)],
});
