import { deepEqual } from '../../base/json.ts';
import { wasSent } from '../../schema/sent-empty.ts';
import { forbidden } from '../../schema/status.ts';
import { lookup } from '../core.ts';
import type { AdmissionPlugin } from './plugin.ts';

/** Copies overhead and scheduling constraints from the pod's RuntimeClass, which must exist. */
export const runtimeClass: AdmissionPlugin = {
  name: 'RuntimeClass',
  resources: ['pods'],
  operations: ['CREATE'],
  admit({ core, kind, name, object }) {
    const className: string = object!.spec?.runtimeClassName ?? '';
    const refuse = (why: string): Error => forbidden(kind.subject, name, why);
    if (className === '') return;
    const found = lookup(core, 'runtimeclasses', 'node.k8s.io', '', className);
    if (found === null) {
      throw forbidden(kind.subject, name, `pod rejected: RuntimeClass "${className}" not found`);
    }
    const { spec } = object!;
    const overhead = found.overhead?.podFixed;
    if (overhead !== undefined && spec.overhead !== undefined && !deepEqual(spec.overhead, overhead)) {
      throw refuse("pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead");
    }
    if (overhead !== undefined) spec.overhead = overhead;
    for (const [key, value] of Object.entries(found.scheduling?.nodeSelector ?? {})) {
      const own = spec.nodeSelector?.[key] ?? value;
      if (own !== value)
        throw refuse(
          `conflict: runtimeClass.scheduling.nodeSelector[${key}] = ${value}; pod.spec.nodeSelector[${key}] = ${own}`,
        );
    }
    if (found.scheduling?.nodeSelector !== undefined) {
      spec.nodeSelector = { ...found.scheduling.nodeSelector, ...spec.nodeSelector };
    }
    if (found.scheduling?.tolerations !== undefined) {
      const present: readonly unknown[] = spec.tolerations ?? [];
      const isNew = (toleration: unknown): boolean => !present.some((each) => deepEqual(each, toleration));
      spec.tolerations = [...present, ...found.scheduling.tolerations.filter(isNew)];
    }
  },
  validate({ core, kind, name, object }) {
    const { spec } = object!;
    if (!wasSent(spec, 'overhead')) return;
    if (lookup(core, 'runtimeclasses', 'node.k8s.io', '', spec.runtimeClassName ?? '')?.overhead) return;
    throw forbidden(
      kind.subject,
      name,
      'pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead',
    );
  },
};
