import { kubectl } from '../base/commands.ts';
import { operationsIn, operationsOnClaim } from '../base/facts/operations.ts';
import { memberOfClaim, setOf } from '../base/facts/owner.ts';
import { claimNames } from '../base/facts/pod-facts.ts';
import { setFacts } from '../base/facts/set-facts.ts';
import { type DataEffect, type Fix, fix, losesData, risk } from '../base/finding.ts';
import type { PersistentVolumeClaim, Pod } from '../base/observed.ts';
import { listed, namesOf } from '../base/text.ts';
import type { World } from '../base/world.ts';
import { targetsOf } from './command-targets.ts';
import { OVERRIDE_RISK, SPLIT_BRAIN_RISK } from './fixes.ts';
import { effectsOfRestart, type Fate, fateOfFiles, fateOfMemory, threatToPeers, whyNeeded } from './losses.ts';

const about = (objects: readonly (Pod | PersistentVolumeClaim)[], text: (names: string) => string): string[] =>
  objects.length === 0 ? [] : [text(listed(namesOf(objects)))];

/**
 * Works out what a fix does to data. Starts from the fix's own `data` label, and adds the effects of its commands, such
 * as deleting a claim. An effect that cannot be determined counts as a risk.
 */
function effectOf({ commands, data: declared }: Fix, world: World): DataEffect {
  const { deletesPods, deleted, removed, stopped, claims } = targetsOf(commands, world);
  const files = new Map(deleted.map((pod) => [pod, fateOfFiles(pod, world)]));
  const memory = new Map(
    stopped.map((pod) => [pod, files.get(pod) === 'lost' ? 'kept' : fateOfMemory(pod, world)] as const),
  );
  const those = (fates: ReadonlyMap<Pod, Fate>, fate: Fate): Pod[] => stopped.filter((pod) => fates.get(pod) === fate);
  const isRetained = ({ spec }: PersistentVolumeClaim): boolean =>
    world.volume(spec.volumeName)?.spec.persistentVolumeReclaimPolicy === 'Retain';
  // If the fix already declares a data loss, its text names the claims, so do not list them again.
  const unnamed = declared.kind === 'loses' ? [] : claims;
  const losses = [
    ...(declared.kind === 'loses' ? [declared.what] : []),
    ...about(
      unnamed.filter((claim) => !isRetained(claim)),
      (names) => `pvc ${names}, which this deletes`,
    ),
    ...about(those(files, 'lost'), (names) => `${names}, which is not on a persistent volume`),
    ...about(those(memory, 'lost'), (names) => `${names}, which is not saved to disk`),
  ];
  const emptied = [
    ...[...those(files, 'lost'), ...those(memory, 'lost')].map((pod) => ({
      set: setOf(pod, world),
      pod: pod.metadata.name ?? '',
    })),
    ...claims.flatMap(({ metadata }) => memberOfClaim(metadata.namespace ?? '', metadata.name ?? '', world) ?? []),
  ].filter(({ pod }) => !namesOf(removed).includes(pod));
  const threats = [...new Set(emptied.flatMap(({ set }) => set ?? []))].flatMap((set) => {
    const returning = setFacts(set, world).members.filter(({ name }) =>
      emptied.some((each) => each.set === set && each.pod === name),
    );
    return (
      threatToPeers(
        set,
        returning.map(({ name }) => name),
        world,
      ) ?? []
    );
  });
  const needed = stopped.flatMap((pod) => {
    const set = setOf(pod, world);
    const why = set && whyNeeded(set, pod.metadata.name ?? '', world);
    return why === undefined ? [] : `${pod.metadata.name} cannot be stopped safely now: ${why}`;
  });
  const restarting = those(memory, 'kept').filter((pod) => files.get(pod) !== 'lost');
  const unread = world.sees('claims') ? [] : deleted.filter((pod) => claimNames(pod).length > 0);
  const risks = [
    ...about(unnamed.filter(isRetained), (names) => `this deletes pvc ${names}, and only the volume is retained`),
    ...about(
      those(files, 'unknown'),
      (names) => `the data of ${names} may not be on a persistent volume, and would then be lost`,
    ),
    ...about(
      those(memory, 'unknown'),
      (names) => `the data of ${names} may not be saved to disk, and would then be lost`,
    ),
    ...about(unread, (names) => `the claims of ${names} could not be read, so the effect on them is unknown`),
    ...(deletesPods && !world.sees('pods')
      ? ['the pods could not be read, so the effect on their data is unknown']
      : []),
    ...threats,
    ...needed.slice(0, 1),
    ...new Set(restarting.flatMap((pod) => effectsOfRestart(pod, world))),
  ];
  if (losses.length + risks.length === 0) return declared;
  const rest = [...(declared.kind === 'risk' ? [declared.what] : []), ...risks];
  return losses.length > 0 ? losesData([losses.join(', and of '), ...rest].join('; ')) : risk(rest.join('; '));
}

const LOOK_FIRST = 'before you risk data, see which pods and claims there are, and back up what you need';

/** Whether a fix is the read-only step (`LOOK_FIRST`) that `withDataEffects` puts before fixes that can lose data. */
export const isPrecaution = ({ does }: Fix): boolean => does === LOOK_FIRST;

/** A migration and its way back also exchange the claims of a workload that their journal does not name. */
const ACROSS_WORKLOADS = /^perdure (migrate|volumes use) /;

/** While volumes are exchanged, a claim may look lost or unused, and hold the only copy of the data. */
const deletesBusyClaim = ({ commands }: Fix, world: World): boolean =>
  targetsOf(commands, world).claims.some(
    (claim) =>
      operationsOnClaim(claim, world).length > 0 ||
      operationsIn(claim.metadata.namespace, world).some(({ command = '' }) => ACROSS_WORKLOADS.test(command)),
  );

/**
 * Drops the fixes that delete a claim of an unfinished operation. Labels each other fix with its effect on data, and
 * moves the fixes that can lose data to the end. If all of them can, and the objects come from a live cluster, a
 * read-only step (`LOOK_FIRST`) is added at the front.
 */
export function withDataEffects(ways: readonly Fix[], namespace: string, world: World): readonly Fix[] {
  const ranked = ways
    .filter((way) => !deletesBusyClaim(way, world))
    .map((way) => {
      const data = effectOf(way, world);
      const mayLose = data !== way.data || data === SPLIT_BRAIN_RISK || data === OVERRIDE_RISK;
      return { way: { ...way, data }, rank: data.kind === 'loses' ? 2 : mayLose ? 1 : 0 };
    })
    .sort((a, b) => a.rank - b.rank);
  const labelled = ranked.map(({ way }) => way);
  if (!ranked[0]?.rank || world.observed.written) return labelled;
  return [fix(LOOK_FIRST, kubectl(namespace, 'get', 'pods,pvc', ...(namespace === '' ? ['-A'] : []))), ...labelled];
}
