import { deepEqual } from '../../base/json.ts';
import { compareQuantity } from '../../base/quantity.ts';
import type { KubeObject } from '../../schema/object.ts';
import { kubectl } from '../base/commands.ts';
import type { Amendment, SetUpdate } from '../policy/amend.ts';
import {
  claimTemplates,
  followsManifest,
  growsWithManifest,
  hadSize,
  REQUEST_ANNOTATION,
  REQUESTER_ANNOTATION,
  sizesText,
} from './settings.ts';

/**
 * Field managers that edit the stored StatefulSet instead of applying a manifest. While a resize is pending, the stored
 * template still has the old size, so even an unrelated edit sends that size back. `amendSizes` must not mistake this
 * for a rollback of the resize.
 */
const EDITORS = ['', 'kubectl-patch', 'kubectl-edit'];

const sizeOf = (template: KubeObject | undefined): string | undefined => template?.spec?.resources?.requests?.storage;

function withSize(template: KubeObject, storage: string): KubeObject {
  const { resources } = template.spec;
  return {
    ...template,
    spec: { ...template.spec, resources: { ...resources, requests: { ...resources.requests, storage } } },
  };
}

/**
 * Kubernetes rejects an update that changes the size in a volumeClaimTemplate. This function puts the stored sizes back
 * so that the update passes, and records any larger sizes in an annotation for the growth controller. Other changes to
 * the templates are still rejected. The result depends only on the update, so a dry run has no side effects.
 */
export function amendSizes({ old, next, subresource, fieldManager = '' }: Omit<SetUpdate, 'now'>): Amendment | null {
  if (subresource !== '' || !followsManifest(next)) return null;
  const { namespace, name: set } = old.metadata;
  const larger = new Map<string, string>();
  const warnings: string[] = [];
  const templates = claimTemplates(next).map((template) => {
    const name = template.metadata?.name ?? '';
    const [stored, wanted] = [claimTemplates(old).find(({ metadata }) => metadata?.name === name), template].map(
      sizeOf,
    );
    if (stored === undefined || wanted === undefined || compareQuantity(wanted, stored) === 0) return template;
    if (!growsWithManifest(next)) {
      if (!hadSize(next, name, wanted)) return template;
      warnings.push(`volumeClaimTemplate ${name} stays at ${stored}, because perdure resize changed it from ${wanted}`);
      return withSize(template, stored);
    }
    if (compareQuantity(wanted, stored) > 0) larger.set(name, wanted);
    warnings.push(
      larger.has(name)
        ? `Perdure expands the claims of ${name} to ${wanted} after this update, if their StorageClass allows it. See: ${kubectl(namespace, 'events', '--for', `sts/${set}`)}`
        : `volumeClaimTemplate ${name} stays at ${stored}, not ${wanted}. To shrink its volumes, use perdure resize`,
    );
    return withSize(template, stored);
  });
  const {
    [REQUEST_ANNOTATION]: pending,
    [REQUESTER_ANNOTATION]: requester,
    ...others
  } = next.metadata.annotations ?? {};
  // Detect a rollback of a pending resize. Suppose that Helm raises the size from 10Gi to 20Gi. The stored template
  // stays at 10Gi until the claims have grown. If Helm now rolls back to 10Gi, the template appears unchanged. The only
  // clue is that the update comes from the field manager that asked for 20Gi.
  const isRollback = requester === fieldManager && !EDITORS.includes(fieldManager);
  if (deepEqual(templates, claimTemplates(next)) && !isRollback) return null;
  if (pending !== undefined && larger.size === 0)
    warnings.push(`the request for ${pending} is closed; claims that have grown keep their size`);
  const request = larger.size > 0 && { [REQUEST_ANNOTATION]: sizesText(larger), [REQUESTER_ANNOTATION]: fieldManager };
  return {
    changes: [
      { section: 'spec', field: 'volumeClaimTemplates', value: templates },
      { section: 'metadata', field: 'annotations', value: { ...others, ...request } },
    ],
    warnings,
  };
}
