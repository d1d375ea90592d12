// Chooses the claims that a change works on.

import type { SetFacts } from '../../base/facts/set-facts.ts';
import { listed } from '../../base/text.ts';
import { noted } from '../../base/warning.ts';
import { kindOf, templateNames, volumesOf } from '../../workload/volumes.ts';
import { NO_WORK, refuse, type Work } from '../change.ts';

export interface Selection {
  readonly templates: readonly string[];
  /** Claims that the pod template names, as a chart's `existingClaim` does. All members share them. */
  readonly named: readonly string[];
}

/** The volumeClaimTemplate with this name, or all templates if no name is given. */
export function templatesOf({ set, name }: SetFacts, wanted: string | undefined): readonly string[] {
  const all = templateNames(set);
  if (all.length === 0) refuse(`sts/${name} has no volumeClaimTemplates`);
  if (wanted !== undefined && !all.includes(wanted))
    refuse(`sts/${name} has no volumeClaimTemplate ${wanted}; it has ${all.join(', ')}`);
  return wanted === undefined ? all : [wanted];
}

/** The template or claim called `wanted`. By default all templates, or all named claims if there is no template. */
export function select(facts: SetFacts, wanted: string | undefined): Selection {
  const { set, name } = facts;
  const templates = templateNames(set);
  const volumes = volumesOf(set, '').filter((volume) => kindOf(set, volume) === 'claim');
  const named = [...new Set(volumes.map((volume) => volume.persistentVolumeClaim!.claimName))];
  if (named.length === 0 || (wanted === undefined ? templates.length > 0 : templates.includes(wanted)))
    return { templates: templatesOf(facts, wanted), named: [] };
  if (wanted !== undefined && !named.includes(wanted))
    refuse(`sts/${name} has no volumeClaimTemplate or claim ${wanted}; it has ${[...templates, ...named].join(', ')}`);
  return { templates: [], named: wanted === undefined ? named : [wanted] };
}

export const claimsOfMember = ({ templates, named }: Selection, member: string): readonly string[] => [
  ...templates.map((template) => `${template}-${member}`),
  ...named,
];

/** @throws OperationError if other members would write to a selected claim while one member's copy is made */
export function checkUnshared({ members, name }: SetFacts, { named }: Selection): void {
  if (named.length > 0 && members.length > 1)
    refuse(`all members of sts/${name} use ${listed(named)}, so its data cannot be copied. Scale to one member first`);
}

/** The reminder that the manifest of a named claim must get the new `value`. */
export const planManifests = ({ named }: Selection, value: string): Work =>
  named.length === 0
    ? NO_WORK
    : {
        steps: [],
        risks: noted('next-step', [
          `set ${value} in the manifest of ${listed(named)} too, or its next apply is rejected`,
        ]),
      };
