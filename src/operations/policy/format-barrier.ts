import type { StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { imageName } from '../databases/image-name.ts';
import { compare, versionIn } from '../databases/upgrade-paths.ts';
import { gate } from './reasons.ts';
import { dataImage, imageOf, type PolicySnapshot, reportOf } from './snapshot.ts';
import { imageBarrier, versionBarrier } from './version-barrier.ts';

/**
 * Returns a member's data format. If the member reports none, assumes the newest format observed with the member's
 * image. If the member has no pod, and so no image, assumes the newest format observed with any image.
 */
function formatOf(name: string, snapshot: PolicySnapshot): string | null {
  const reported = reportOf(name, snapshot)?.format ?? null;
  const member = snapshot.facts.members.find((each) => each.name === name);
  if (reported !== null || member === undefined) return reported;
  const image = imageOf(member, snapshot);
  if (image === undefined) {
    const all = (snapshot.status.formats ?? []).flatMap(({ formats }) => formats);
    return all.sort((a, b) => a.localeCompare(b, undefined, { numeric: true })).at(-1) ?? null;
  }
  return snapshot.status.formats?.find((each) => each.image === image)?.formats.at(-1) ?? null;
}

/** The numbers with which a tag begins, without a suffix such as `-debian-12-r4`. Null for `latest` and the like. */
function versionOf(image: string): string | null {
  const { tag } = imageName(image);
  return /(^|-)pg\d/.test(tag) ? versionIn(image) : (/^v?(\d+([.-]\d+)*)/.exec(tag)?.[1]?.replaceAll('-', '.') ?? null);
}

/** Negative if the first image is older. Null if a tag has no version. */
function compareVersions(one: string, other: string): number | null {
  const [a, b] = [versionOf(one), versionOf(other)];
  return a === null || b === null ? null : compare(a, b);
}

/**
 * Returns a reason if `image` might be unable to read these members' data. The policy's status records which images
 * have run with which data formats. A format counts as readable if `image`, or an older image, has run with it,
 * unless `versionBarrier` knows better.
 *
 * Tags such as `latest` cannot be compared by age. If no comparison is possible, the format is assumed to be readable,
 * unless `image` is on record with other formats only.
 */
export function formatBarrier(
  names: readonly string[],
  snapshot: PolicySnapshot,
  image = dataImage(snapshot.facts.set, snapshot),
  set: StatefulSet = snapshot.facts.set,
): Reason | null {
  const { formats = [] } = snapshot.status;
  const known = formats.find((each) => each.image === image)?.formats;
  const reads = (format: string): boolean => {
    if (known?.includes(format)) return true;
    const ages = formats
      .filter((each) => each.formats.includes(format))
      .map((each) => compareVersions(each.image, image));
    return ages.some((age) => age !== null && age <= 0) || (known === undefined && !ages.some((age) => age !== null));
  };
  const members = names.filter((name) => {
    const format = formatOf(name, snapshot);
    return format !== null && !reads(format);
  });
  if (members.length === 0)
    return versionBarrier(names, snapshot, image, set) ?? imageBarrier(names, snapshot, image, set);
  const params = { members, format: formatOf(members[0]!, snapshot) ?? '', image };
  return known === undefined
    ? gate.ImageOlderThanData(params)
    : gate.ImageFormatMismatch({ ...params, imageFormats: known });
}
