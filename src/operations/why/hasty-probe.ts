import { patchTemplate } from '../base/commands.ts';
import { setOf } from '../base/facts/owner.ts';
import { hastyProbes, patientProbes } from '../base/facts/probes.ts';
import type { Fix } from '../base/finding.ts';
import type { Container, Pod } from '../base/observed.ts';
import type { World } from '../base/world.ts';
import { changedTemplate } from './changed-template.ts';

/** Probes that give up before their answer comes: more time for them; null when they had enough. */
export function moreTimeForProbes(pod: Pod, container: Container, world: World): Fix | null {
  const hasty = hastyProbes(pod, container, world);
  const set = setOf(pod, world);
  if (hasty.length === 0 || set === undefined) return null;
  const { spec, seconds } = patientProbes(container, hasty);
  const command = patchTemplate(set.metadata.namespace ?? '', set.metadata.name ?? '', spec);
  return changedTemplate(pod, set, `wait ${seconds}s for an answer (timeoutSeconds)`, command);
}
