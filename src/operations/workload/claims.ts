import { compareQuantity } from '../../base/quantity.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../base/observed.ts';
import { FORMER_UIDS_ANNOTATION } from '../base/set-identity.ts';
import type { Volume } from './volumes.ts';
import { kindOf, templateNames, volumesOf } from './volumes.ts';

export const uidsOf = ({ metadata: { annotations, uid } }: KubeObject): readonly string[] => [
  ...(annotations?.[FORMER_UIDS_ANNOTATION]?.split(',') ?? []),
  ...(uid === undefined ? [] : [uid]),
];

export const largest = (sizes: readonly (string | undefined)[]): string | undefined =>
  sizes.filter((size) => size !== undefined).sort((a, b) => compareQuantity(b, a))[0];

/**
 * The storage size that a claim requests now. After an expansion, this is more than its volumeClaimTemplate requests.
 */
const requestOf = ({ spec }: KubeObject): string | undefined => spec?.resources?.requests?.storage;

export const isClaimOf = (set: StatefulSet, template: string, claim: string): boolean => {
  const prefix = `${template}-${set.metadata.name}-`;
  return claim.startsWith(prefix) && /^\d+$/.test(claim.slice(prefix.length));
};

export function claimSizesOf(set: StatefulSet, claims: readonly KubeObject[]): Readonly<Record<string, string>> {
  const sizes = templateNames(set).flatMap((template) => {
    const size = largest(claims.filter(({ metadata }) => isClaimOf(set, template, metadata.name ?? '')).map(requestOf));
    return size === undefined ? [] : [[template, size]];
  });
  return Object.fromEntries(sizes);
}

/**
 * Returns the claims that the pod template refers to by `claimName`. Fields that tie a claim to its current volume or
 * data source are removed.
 */
export function namedClaimsOf(
  set: StatefulSet,
  claims: readonly PersistentVolumeClaim[],
): readonly PersistentVolumeClaim[] {
  const named = volumesOf(set, '').filter((volume) => kindOf(set, volume) === 'claim');
  return claims
    .filter(({ metadata }) => named.some((volume) => volume.persistentVolumeClaim?.claimName === metadata.name))
    .map(({ spec: { volumeName: _, selector: __, dataSource: ___, dataSourceRef: ____, ...spec }, ...claim }) => ({
      ...claim,
      spec,
    }));
}

export function claimUidsOf(
  set: StatefulSet,
  claims: readonly PersistentVolumeClaim[],
): Readonly<Record<string, string>> {
  const ofMembers = claims.filter(({ metadata }) =>
    templateNames(set).some((template) => isClaimOf(set, template, metadata.name ?? '')),
  );
  return Object.fromEntries(
    [...ofMembers, ...namedClaimsOf(set, claims)].map(({ metadata }) => [metadata.name, metadata.uid]),
  );
}

/** The claims of one volume of a workload's pods. */
export const claimsFor = <Claim extends KubeObject>(
  set: StatefulSet,
  volume: Volume,
  claims: readonly Claim[],
): readonly Claim[] =>
  claims.filter(({ metadata: { name = '' } }) =>
    kindOf(set, volume) === 'template'
      ? isClaimOf(set, volume.name, name)
      : name === volume.persistentVolumeClaim?.claimName,
  );
