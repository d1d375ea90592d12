// Judges a pod template against the template and the facts with which its data last served. That needs no running member,
// so it holds however the former pod went away. ConfigMaps are not read.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import type { Container } from '../../../api/generated/types/core.ts';
import type { DataLocation } from '../../base/data-policy.ts';
import { storedAt } from '../../base/facts/lasting.ts';
import { rulesOf, upgradeOf } from '../../databases/day-two.ts';
import { configuredIn, nextDirectories } from '../../databases/directories.ts';
import { whyImageCannotTakeOver } from '../../databases/image-change.ts';
import { imageName } from '../../databases/image-name.ts';
import { versionIn } from '../../databases/upgrade-paths.ts';
import { containerFor } from '../../members/select.ts';
import { hiddenPart } from '../data-parts.ts';
import { tagIsVersion, whyTooNew } from '../version-barrier.ts';
import { engineOf, isClaim } from './traits.ts';

export const mountsClaim = (set: StatefulSet, { volumeMounts = [] }: Container, claim: string): boolean =>
  volumeMounts.some(({ name }) => isClaim(name, claim, set));

/** The container that would open the data. */
export function serverIn(set: StatefulSet, { claim, image }: DataLocation): Container | undefined {
  const all = set.spec.template.spec.containers;
  const alike = all.filter((each) => imageName(each.image).name === imageName(image).name);
  return containerFor(set, undefined, alike.some((each) => mountsClaim(set, each, claim)) ? alike : all);
}

/** Why a server would not find these files, or would load others. */
export function whyOtherFiles(set: StatefulSet, container: Container, location: DataLocation): string | undefined {
  const { claim, path, parts, reported } = location;
  if (!mountsClaim(set, container, claim)) return 'it does not mount that claim';
  const hasData = (each: string): boolean => {
    const stored = storedAt(each, container);
    return stored?.path === path && isClaim(stored.volume, claim, set);
  };
  const directory = nextDirectories([location.directory], location.configured, configuredIn(container, set)).find(
    hasData,
  );
  if (directory === undefined) return 'it mounts that claim, but has another data directory';
  const hidden = parts && hiddenPart(parts, { directory, container, set });
  if (hidden !== undefined) return `it mounts other files at ${hidden}`;
  // When all members start together, none can copy the data from another.
  const alone = { role: 'leader', term: null, ...reported } as const;
  const before: Container = { ...container, command: [], args: location.fileOptions };
  if (!engineOf(set)?.profile?.whyUnreadable?.(alone, before, container)) return undefined;
  return `it would load other files, because the data was written with ${location.fileOptions.join(' ') || 'the default options'}`;
}

/** Why a server's image could not start on these files. */
export function whyOtherFormat(
  set: StatefulSet,
  { image = '' }: Container,
  location: DataLocation,
  profile: string | undefined,
): string | undefined {
  if (image === location.image) return undefined;
  const rules = rulesOf(profile ?? '');
  const hasVersion = rules !== undefined && tagIsVersion(image, location.image, location.version, rules);
  const served = { ...location, name: location.statefulSet, format: location.reported?.format ?? null };
  return (
    whyImageCannotTakeOver(upgradeOf(profile), location, { image, version: hasVersion ? versionIn(image) : '' }) ??
    whyTooNew(served, image, set, profile)?.message
  );
}

/** Why a workload would not start with this data. */
export const whyWithoutData = (
  set: StatefulSet,
  container: Container,
  location: DataLocation,
  profile: string | undefined,
): string | undefined =>
  whyOtherFiles(set, container, location) ??
  whyOtherFormat(set, container, location, profile) ??
  engineOf(set)?.profile?.whyDiscarded?.(location.reported ?? {}, container)?.message;
