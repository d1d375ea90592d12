import { deepEqual } from '../../../base/json.ts';
import type { FieldErrors } from '../../../schema/field-errors.ts';
import { quote } from '../../../schema/field-errors.ts';
import type { SubresourceInfo, UpdateStrategy } from '../../../schema/kind.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { structOf } from '../../../schema/structure.ts';
import { difference } from '../../shared/difference.ts';
import type { Json } from '../../shared/json.ts';
import { MIRROR } from '../../shared/pod-annotations.ts';
import { takeSpecAlone } from '../../shared/transitions.ts';
import { validatePod } from './create.ts';
import { podResize } from './resize.ts';

const PARENT_VERBS = ['get', 'patch', 'update'];
const CONNECT_VERBS = ['create', 'get'];

function validateEphemeralUpdate(object: KubeObject, old: KubeObject, errors: FieldErrors): void {
  if (old.metadata.annotations?.[MIRROR] !== undefined) {
    errors.forbidden('[]', 'static pods do not support ephemeral containers');
    return;
  }
  validatePod(object, errors);
  const field = 'spec.ephemeralContainers';
  const containers: readonly Json[] = object.spec.ephemeralContainers ?? [];
  for (const before of old.spec.ephemeralContainers ?? []) {
    const now = containers.find((container) => container.name === before.name);
    const subject = `existing ephemeral containers ${quote(before.name)}`;
    if (now === undefined) errors.forbidden(field, `${subject} may not be removed\n`);
    else if (!deepEqual(now, before)) {
      const changes = difference('io.k8s.api.core.v1.EphemeralContainer', before, now);
      errors.forbidden(field, `${subject} may not be changed\n${changes}`);
    }
  }
}

/** The strategy for pods/ephemeralcontainers. An update may add ephemeral containers, but not change or remove them. */
const ephemeralContainers: UpdateStrategy = {
  prepare(draft, old) {
    const { ephemeralContainers: _, ...rest } = old.spec;
    const wanted: readonly Json[] = draft.spec?.ephemeralContainers ?? [];
    takeSpecAlone(draft, old, wanted.length === 0 ? rest : { ...rest, ephemeralContainers: wanted });
  },
  validate: validateEphemeralUpdate,
};

/**
 * Adds the type of the request body to a subresource whose body is not a Pod, such as eviction. The type is built on
 * first use, to keep startup fast.
 */
function withStruct(info: SubresourceInfo, structName: string): SubresourceInfo {
  return Object.defineProperty({ ...info }, 'struct', { enumerable: true, get: () => structOf(structName) });
}

/**
 * All pod subresources except status. Those that simply update the Pod object, such as resize, have a `strategy` that
 * prepares and validates the update. The others, such as exec, have their own handlers in the API server.
 */
export const podSubresources: Readonly<Record<string, SubresourceInfo>> = {
  attach: { kind: 'PodAttachOptions', verbs: CONNECT_VERBS },
  binding: withStruct({ kind: 'Binding', verbs: ['create'] }, 'io.k8s.api.core.v1.Binding'),
  ephemeralcontainers: { kind: 'Pod', verbs: PARENT_VERBS, strategy: ephemeralContainers },
  eviction: withStruct(
    { kind: 'Eviction', group: 'policy', version: 'v1', verbs: ['create'] },
    'io.k8s.api.policy.v1.Eviction',
  ),
  exec: { kind: 'PodExecOptions', verbs: CONNECT_VERBS },
  log: { kind: 'Pod', verbs: ['get'] },
  portforward: { kind: 'PodPortForwardOptions', verbs: CONNECT_VERBS },
  proxy: { kind: 'PodProxyOptions', verbs: ['create', 'delete', 'get', 'patch', 'update'] },
  resize: { kind: 'Pod', verbs: PARENT_VERBS, strategy: podResize },
};
