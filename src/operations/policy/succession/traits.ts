// What a workload's manifest says about the database that it runs. A Deployment is read as a StatefulSet without claim
// templates.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import type { Container } from '../../../api/generated/types/core.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { DataLocation } from '../../base/data-policy.ts';
import { commandLine, inlineScript } from '../../base/facts/settings.ts';
import { NOTHING_OBSERVED } from '../../base/observed.ts';
import { RESTORE_ANNOTATION } from '../../base/set-identity.ts';
import { World } from '../../base/world.ts';
import type { Database } from '../../databases/database.ts';
import { managedBy } from '../../databases/day-two.ts';
import { configuredIn } from '../../databases/directories.ts';
import { databaseOf } from '../../databases/identify.ts';
import { imageName } from '../../databases/image-name.ts';
import { PROFILES } from '../../databases/index.ts';
import { serverCommands } from '../../databases/launch.ts';
import { type DataProfile, PROFILE_ANNOTATION } from '../../databases/profile.ts';
import { roleOf } from '../../databases/roles.ts';

export const RELEASE_LABELS: readonly string[] = ['app.kubernetes.io/instance', 'release'];

type Labelled = Pick<KubeObject, 'metadata'>;

export const releaseOf = ({ metadata: { labels = {}, annotations = {} } }: Labelled): string =>
  annotations['meta.helm.sh/release-name'] ??
  RELEASE_LABELS.flatMap((key) => labels[key] ?? [])[0] ??
  annotations['argocd.argoproj.io/tracking-id']?.split(':')[0] ??
  '';

const restoreTokenOf = ({ metadata }: Labelled): string => metadata.annotations?.[RESTORE_ANNOTATION] ?? '';

/** Whether a later restore has created a workload. An exported manifest may still have the token of an earlier one. */
export const isRestoredSince = (set: Labelled, { restoredBy }: DataLocation): boolean =>
  !['', restoredBy].includes(restoreTokenOf(set));

export const protocolOf = ({ protocol, name }: Database): string => protocol ?? name;

/** The database of a workload's image, or else that of its profile annotation. */
export const engineOf = (set: StatefulSet): Database | undefined =>
  databaseOf(set)?.database ?? managedBy(set.metadata.annotations?.[PROFILE_ANNOTATION]);

/** Whether a new server of this profile takes writes on empty data, unless it is told to follow another. */
export const startsAsLeader = (profile: DataProfile | undefined): boolean =>
  PROFILES.some(({ name, votes, verdicts }) => name === profile?.name && !votes && !verdicts);

export type Traits = Omit<
  DataLocation,
  | 'setUid'
  | 'podUid'
  | 'claim'
  | 'claimUid'
  | 'directory'
  | 'path'
  | 'version'
  | 'revision'
  | 'parts'
  | 'reported'
  | 'beside'
>;

export function traitsOf(set: StatefulSet, container: Container): Traits {
  const engine = engineOf(set);
  const { image = '', env = [] } = container;
  const labels = { ...set.spec.template.metadata?.labels, ...set.metadata.labels };
  const options = engine?.storage.fileOptions && commandLine(container).match(engine.storage.fileOptions);
  const database = env.find(({ name }) => engine?.initialDatabase?.variables.test(name))?.value ?? '';
  return {
    statefulSet: set.metadata.name ?? '',
    configured: configuredIn(container, set),
    fileOptions: (options ?? []).map((each) => each.replace(/[ "']+/, ' ')).sort(),
    image,
    protocol: engine ? protocolOf(engine) : imageName(image).name,
    release: releaseOf({ metadata: { ...set.metadata, labels } }),
    component: labels['app.kubernetes.io/component'] ?? '',
    serviceName: set.spec.serviceName ?? '',
    database: database === engine?.initialDatabase?.byDefault ? '' : database,
    restoredBy: restoreTokenOf(set),
  };
}

/** Whether a volume is this claim in one of the workload's pods, at any number of replicas. */
export function isClaim(volume: string, claim: string, { metadata, spec }: StatefulSet): boolean {
  if (!spec.volumeClaimTemplates?.some((each) => each.metadata.name === volume))
    return spec.template.spec.volumes?.find(({ name }) => name === volume)?.persistentVolumeClaim?.claimName === claim;
  const [, stem, ordinal] = /^(.*)-(\d+)$/.exec(claim) ?? [];
  return stem === `${volume}-${metadata.name}` && Number(ordinal) >= (spec.ordinals?.start ?? 0);
}

/** False for a client that uses the database's image for its tools, for a sidecar cache, and for a member without data. */
export function storesData(set: StatefulSet, container: Container): boolean {
  const { containers, volumes = [] } = set.spec.template.spec;
  const { ports = [], volumeMounts = [] } = container;
  const engine = engineOf(set);
  if (roleOf(set, new World(NOTHING_OBSERVED, 0))?.storesData === false) return false;
  const mounts = (volume: string | undefined): boolean => volumeMounts.some(({ name }) => name === volume);
  if (set.spec.volumeClaimTemplates?.some(({ metadata }) => mounts(metadata.name))) return true;
  const hasClaim = volumes.some(({ name, persistentVolumeClaim }) => persistentVolumeClaim && mounts(name));
  if (container !== containers[0] && !hasClaim) return false;
  const line = inlineScript(container) ?? commandLine(container);
  const startsServer = /^(-|$)/.test(line) || (engine !== undefined && serverCommands(engine, line).length > 0);
  return startsServer || ports.length > 0;
}
