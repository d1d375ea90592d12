import { kubectl } from '../base/commands.ts';
import { type DataEffect, type Fix, fix, keepsData } from '../base/finding.ts';
import type { Container } from '../base/observed.ts';
import { recreateSet } from '../why/day-two.ts';
import type { Target } from './target.ts';

/** Patches a mutable field of the StatefulSet. */
export function patchSet({ name, namespace }: Target, does: string, patch: object, data: DataEffect = keepsData): Fix {
  const commands = [kubectl(namespace, 'patch', 'sts', name, '-p', JSON.stringify(patch))];
  return { does, commands, data, patch: { kind: 'StatefulSet', name, patch } };
}

/** Patches the pod template, which restarts the pods one at a time. */
export const patchPodSpec = (target: Target, does: string, spec: object, data?: DataEffect): Fix =>
  patchSet(target, does, { spec: { template: { spec } } }, data);

export function patchContainer(
  target: Target,
  container: Container,
  does: string,
  fields: object,
  data?: DataEffect,
): Fix {
  const list = target.spec.containers.includes(container) ? 'containers' : 'initContainers';
  return patchPodSpec(target, does, { [list]: [{ name: container.name, ...fields }] }, data);
}

/** Changes an immutable field by recreating the StatefulSet, without deleting its pods. */
export const recreateWith = ({ set, name, world }: Target, does: string, patch: { readonly spec: object }): Fix => ({
  ...fix(does, recreateSet(set, patch.spec, world)),
  patch: { kind: 'StatefulSet', name, patch },
});

/** Builds a fix that tells the user to edit the StatefulSet. Use it for a change that cannot be written as a patch. */
export const editSet = ({ name, namespace }: Target, does: string): Fix =>
  fix(does, kubectl(namespace, 'edit', 'sts', name));

/** Changes an immutable field of a StorageClass by recreating it. */
export function recreateClass(name: string, does: string, field: string, value: string): Fix {
  return {
    ...fix(does, [
      `${kubectl(undefined, 'get', 'sc', name, '-o', 'yaml')} | sed 's|^${field}: .*|${field}: ${value}|' > class.yaml`,
      kubectl(undefined, 'replace', '--force', '-f', 'class.yaml'),
    ]),
    patch: { kind: 'StorageClass', name, patch: { [field]: value } },
  };
}
