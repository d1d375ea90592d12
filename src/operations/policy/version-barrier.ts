// Recognizes an image that cannot start on a member's data, from its name and the version in its tag.

import { parsedObject } from '../../base/json.ts';
import type { Rollout } from '../base/facts/unfinished-upgrade.ts';
import { UPGRADE_ANNOTATION } from '../base/facts/unfinished-upgrade.ts';
import type { StatefulSet } from '../base/observed.ts';
import { NOTHING_OBSERVED } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { World } from '../base/world.ts';
import { rulesOf, upgradeOf } from '../databases/day-two.ts';
import { whyImageCannotTakeOver } from '../databases/image-change.ts';
import { imageName } from '../databases/image-name.ts';
import { roleOf } from '../databases/roles.ts';
import { compare, type ReleaseRules, seriesOf, versionIn, whyNoPath } from '../databases/upgrade-paths.ts';
import { gate } from './reasons.ts';
import { imageOf, type PolicySnapshot, reportOf } from './snapshot.ts';

/**
 * Whether the tag of `next` is a version of the database, and not of a product or build that contains it. If the
 * member runs another tag of the same image, its reported version settles that.
 */
export function tagIsVersion(next: string, present: string, version: string, rules: ReleaseRules): boolean {
  const { name, tag } = imageName(next);
  if (name === imageName(present).name && versionIn(present) !== '') return compare(versionIn(present), version) === 0;
  return rules.versionedImages?.test(name) || /(^|-)pg\d/.test(tag);
}

/** Whether the pods convert their data when they start, as with the image pgautoupgrade. */
const convertsData = (image: string, { spec }: StatefulSet): boolean =>
  [image, ...(spec.template.spec.initContainers ?? []).flatMap((each) => [each.name, each.image ?? ''])].some((name) =>
    name.includes('upgrade'),
  );

/** What a member has reported while it ran an image. */
interface Served {
  readonly name: string;
  readonly image: string;
  readonly version: string;
  readonly format: string | null;
}

/** Returns a reason if a member's data cannot go straight to `image`, the database image of `set`. */
export function whyTooNew(served: Served, image: string, set: StatefulSet, profile: string | undefined): Reason | null {
  const { name: member, version, format } = served;
  const rules = rulesOf(profile ?? '');
  const to = versionIn(image);
  if (rules === undefined || served.image === image || convertsData(image, set)) return null;
  const series = seriesOf(version, rules);
  const isUpgrade = series !== undefined && compare(version, to) < 0;
  if (!isUpgrade || !tagIsVersion(image, served.image, version, rules)) return null;
  if (rules.convertsOffline && format !== null && seriesOf(to, rules) !== series)
    return gate.ImageNeedsConversion({ member, format, image });
  const error = whyNoPath(served, to, rules);
  return error === undefined ? null : gate.NoUpgradePath({ image, error });
}

/** Like `whyTooNew`, for those of these members that report their version. */
export function versionBarrier(
  names: readonly string[],
  snapshot: PolicySnapshot,
  image: string,
  set: StatefulSet,
): Reason | null {
  for (const each of snapshot.facts.members.filter(({ name }) => names.includes(name))) {
    const report = reportOf(each.name, snapshot);
    if (report?.version == null) continue;
    const { name, version, format } = report;
    const served: Served = { name, version, format, image: imageOf(each, snapshot) ?? image };
    const why = whyTooNew(served, image, set, snapshot.profile?.name);
    if (why !== null) return why;
  }
  return null;
}

/** Whether `perdure upgrade` has set this image. It has then made the same judgement, which the user may have overruled. */
const isSetByUpgrade = (image: string, { metadata }: StatefulSet): boolean =>
  parsedObject<Rollout>(metadata.annotations?.[UPGRADE_ANNOTATION] ?? '')?.to?.image === image;

/** Returns a reason if `image` cannot start on the files of a running member. One that is down may need that image. */
export function imageBarrier(
  names: readonly string[],
  snapshot: PolicySnapshot,
  image: string,
  set: StatefulSet,
): Reason | null {
  const { profile, spec, facts } = snapshot;
  const storesData = roleOf(set, new World(NOTHING_OBSERVED, 0))?.storesData !== false;
  if (spec.allowDataLoss || !storesData || isSetByUpgrade(image, set)) return null;
  const rules = rulesOf(profile?.name ?? '');
  for (const each of facts.members.filter(({ name }) => names.includes(name))) {
    const [version, present = image] = [reportOf(each.name, snapshot)?.version, imageOf(each, snapshot)];
    if (version == null || present === image) continue;
    const to = { image, version: rules && tagIsVersion(image, present, version, rules) ? versionIn(image) : '' };
    const error = whyImageCannotTakeOver(upgradeOf(profile?.name), { image: present, version }, to);
    if (error !== undefined) return gate.ImageCannotTakeOver({ error });
  }
  return null;
}
