import type { KubeObject } from '../../../schema/object.ts';
import type { Container, Pod, StatefulSet } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import { namesNeeded } from '../../workload/references.ts';
import type { Omission } from '../../workload/survey.ts';
import { isWithin, type Survey } from '../../workload/survey.ts';
import { kindOf, sourceOf, type Volume, volumesOf } from '../../workload/volumes.ts';
import type { Inventory } from '../format.ts';

interface Source {
  readonly set: StatefulSet;
  /**
   * The pod from which the database-native backup was taken. `pod` and `container` are absent if only claims are
   * copied.
   */
  readonly pod?: Pod;
  readonly container?: Container;
  /** Where the database reports that it keeps its files. Null if the profile has no `survey` command. */
  readonly survey: Survey | null;
  /**
   * The outcome for each volume that was to be copied, by volume name: null if all its claims were copied, or the
   * reason why some were not.
   */
  readonly copied?: ReadonlyMap<string, string | null>;
  /** The marker files that a restore recreates. */
  readonly markers?: readonly string[];
  readonly whyNoSecrets: string | null;
  readonly manifests: readonly KubeObject[];
  /** Resources that the user is not allowed to read. */
  readonly unread: readonly string[];
}

const MAX_OMISSIONS = 200;

/** Why a restore could not put this database's data back; null if it can. */
export function unrestorable(set: StatefulSet, { data }: Survey): string | null {
  const volumes = volumesOf(set, '');
  for (const { path, volume: name } of data) {
    const volume = volumes.find((each) => each.name === name);
    if (volume === undefined)
      return `${path} is not on a volume of the pod template, so a restore could not put the data back. Mount a volume there`;
    if (kindOf(set, volume) === 'external' || kindOf(set, volume) === 'api')
      return `${path} is on the ${sourceOf(volume)} volume ${name}, which a restored copy would share with its source. Use a PersistentVolumeClaim`;
  }
  return null;
}

function describe(set: StatefulSet, volume: Volume): string {
  const kind = kindOf(set, volume);
  if (kind === 'template') return `volume ${volume.name} (volumeClaimTemplate)`;
  return `volume ${volume.name} (${kind === 'claim' ? `claim ${volume.persistentVolumeClaim?.claimName}` : sourceOf(volume)})`;
}

/** Describes the data of one volume that the backup lacks, or returns null if nothing is missing. */
function missingOf({ pod, container, survey, copied, markers }: Source, { name }: Volume): string | null {
  if (copied?.has(name)) return copied.get(name) ?? null;
  if (pod === undefined || container === undefined) return 'only PersistentVolumeClaims are copied';
  const mountsIn = (each: Container) => (each.volumeMounts ?? []).filter((mount) => mount.name === name);
  const mounts = mountsIn(container);
  if (mounts.length === 0) {
    const users = [...(pod.spec.initContainers ?? []), ...pod.spec.containers].filter(
      (each) => mountsIn(each).length > 0,
    );
    return `not mounted in the database's container${users.length === 0 ? '' : `, only in ${listed(users.map((each) => each.name))}`}`;
  }
  const paths = listed(mounts.map(({ mountPath }) => mountPath));
  if (survey === null) return `unknown: the profile has no survey to say how much of ${paths} it saves`;
  if (!survey.data.some(({ volume }) => volume === name))
    return `${paths} ${mounts.length > 1 ? 'are' : 'is'} not part of the database's backup`;
  const others = survey.others.flatMap(({ volume, path }) => (volume === name && !markers?.includes(path) ? path : []));
  if (others.length > 0) return `only the database's files are saved, not ${listed(others, 8)}`;
  const isPartial = mounts.every(({ subPath, subPathExpr }) => subPath || subPathExpr);
  return isPartial ? "only the database's files are saved, nothing outside its subPath" : null;
}

/**
 * Whether the database-native backup includes data from this volume. Without a survey, the database's paths are
 * unknown, so every volume that the database's container mounts is assumed to hold such data.
 */
export const holdsDatabase = (container: Container, survey: Survey | null, { name }: Volume): boolean =>
  survey === null
    ? (container.volumeMounts ?? []).some((mount) => mount.name === name)
    : survey.data.some(({ volume }) => volume === name);

/**
 * Lists what a backup saves and what it omits. The list covers the workload's volumes, ConfigMaps and Secrets, and any
 * data of the database that its native backup leaves out.
 */
export function inventoryOf(source: Source): Inventory {
  const { set, pod, survey, manifests, unread, markers = [] } = source;
  const saved: string[] = [];
  const notSaved: Omission[] = [];
  const account = (name: string, reason: string | null): unknown =>
    reason === null ? saved.push(name) : notSaved.push({ name, reason });

  const volumes = pod === undefined ? volumesOf(set, '') : (pod.spec.volumes ?? []);
  for (const volume of volumes)
    if (kindOf(set, volume) !== 'api') account(describe(set, volume), missingOf(source, volume));
  const { configMaps, secrets } = namesNeeded(set);
  const has = (kind: string, name: string): boolean =>
    manifests.some((each) => each.kind === kind && each.metadata.name === name);
  for (const name of configMaps) if (has('ConfigMap', name)) account(`ConfigMap ${name}`, null);
  for (const name of secrets)
    if (source.whyNoSecrets !== null || has('Secret', name)) account(`Secret ${name}`, source.whyNoSecrets);
  for (const resource of unread) account(resource, 'no permission to read them');

  if (survey === null && pod !== undefined) account('data outside the volumes', 'unknown: the profile has no survey');
  for (const { name, path, volume } of survey?.uses ?? []) {
    // Skip a file that is on a volume, because the volume's own entry covers the file.
    if (volume === undefined && !survey?.data.some((each) => isWithin(path, each.path)))
      account(`${name} ${path}`, "it is in the container's file system, so changes that are not in the image are lost");
  }
  notSaved.push(...(survey?.missing ?? []));

  const more = notSaved.length - MAX_OMISSIONS;
  return {
    complete: notSaved.length === 0,
    saved,
    notSaved:
      more <= 0 ? notSaved : [...notSaved.slice(0, MAX_OMISSIONS), { name: `${more} more`, reason: 'not listed' }],
    ...(survey && { locations: survey.data.map(({ name, path, volume = '' }) => ({ role: name, path, volume })) }),
    ...(survey?.owner && { owner: survey.owner }),
    ...(survey?.settings && { settings: survey.settings }),
    ...(markers.length > 0 && { markers }),
  };
}
