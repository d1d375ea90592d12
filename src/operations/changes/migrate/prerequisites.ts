// Holds a migration to the prerequisites of `perdure upgrade`, as far as the new image's tag tells its version. The new
// server's own version is checked once it runs on its empty volume.

import { rulesOf, upgradeOf } from '../../databases/day-two.ts';
import type { MigrationDriver } from '../../databases/migration-driver.ts';
import type { Hop, Objection } from '../../databases/upgrade-driver.ts';
import { compare, seriesOf, versionIn, whyNoPath } from '../../databases/upgrade-paths.ts';
import { containerFor } from '../../members/select.ts';
import { tagIsVersion } from '../../policy/version-barrier.ts';
import { nameOf } from '../../workload/objects.ts';
import type { Run } from '../change.ts';
import { unmetPrerequisites } from '../upgrade/prerequisites.ts';
import { sessionWith } from '../upgrade/session.ts';
import { settingsOf } from '../upgrade/settings.ts';
import { type Destination, primaryOf } from './destination.ts';
import type { Source } from './source.ts';

/** Why the new release cannot take the data, judging by the versions alone. */
export function whyNoWay(
  profile: string,
  { adaptsFiles }: MigrationDriver,
  { from, to }: Pick<Hop, 'from' | 'to'>,
): string | undefined {
  const { whyUnreadable } = upgradeOf(profile);
  if (whyUnreadable !== undefined) return adaptsFiles?.(from, to) ? undefined : whyUnreadable(from, to);
  const why = whyNoPath({ name: 'the database', version: from.version, format: null }, to.version, rulesOf(profile)!);
  const isDowngrade = compare(from.version, to.version) > 0;
  return why !== undefined && isDowngrade
    ? `${to.image} cannot read the data of version ${from.version}. Give the new manifests that version or a later one`
    : why;
}

export async function releaseObjections(
  run: Run,
  source: Source,
  destination: Destination,
): Promise<readonly Objection[]> {
  const set = primaryOf(destination);
  const { image = '' } = containerFor(set, destination.profile) ?? {};
  const { version } = source.description;
  const hop: Hop = {
    from: { image: source.image, version },
    to: { image, version: versionIn(image) },
    members: [{ name: nameOf(source.pod), id: null, version, isOwn: true }],
  };
  if (hop.to.version === '') return [];
  const evidence = {
    session: () => sessionWith(run.context, [source.set], source.profile),
    settings: () => settingsOf(run, set, destination.objects),
  };
  const { name } = source.profile;
  const driver = upgradeOf(name);
  const unmet = await unmetPrerequisites(driver, hop, evidence, run.options);
  const rules = rulesOf(name)!;
  const from = seriesOf(version, rules);
  const to = seriesOf(hop.to.version, rules);
  if (from === undefined || to === undefined || !tagIsVersion(image, source.image, version, rules)) return unmet;
  const why = whyNoWay(name, source.driver, hop);
  if (why !== undefined) return [...unmet, { why, risk: 'unsupported-upgrade' }];
  const converter = compare(from, to) < 0 ? driver.converter : undefined;
  return [...unmet, ...((await converter?.objections({ primary: source.member, from, to })) ?? [])];
}
