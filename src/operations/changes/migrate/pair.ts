// Finds the database's new workloads among the manifests.

import type { KubeObject } from '../../../schema/object.ts';
import { listed } from '../../base/text.ts';
import { belongingsAmong } from '../../custody/migration/belongings.ts';
import type { Part } from '../../custody/volume-sets/set.ts';
import { managedBy, migrationOf } from '../../databases/day-two.ts';
import { PROFILES } from '../../databases/index.ts';
import { type DataProfile, PROFILE_ANNOTATION } from '../../databases/profile.ts';
import { discoverPartners } from '../../members/partners.ts';
import { containerFor, profileFor } from '../../members/select.ts';
import { storesData } from '../../policy/succession/traits.ts';
import { typed } from '../../workload/objects.ts';
import { templateNames } from '../../workload/volumes.ts';
import { isWorkload, referenceTo } from '../../workload/workload.ts';
import { refuse } from '../change.ts';
import { dataVolumeOf, isReplicaSet } from './source.ts';

const isHook = ({ metadata }: KubeObject): boolean => metadata.annotations?.['helm.sh/hook'] !== undefined;

/** Drops the nulls that templates leave, as the API server does, and gives Secrets their stored form. */
export function normalized(manifests: readonly KubeObject[], namespace: string): readonly KubeObject[] {
  return manifests
    .filter((each) => !isHook(each))
    .map((manifest) => {
      const {
        stringData,
        status: _,
        ...object
      } = JSON.parse(JSON.stringify(manifest, (_key, value) => value ?? undefined));
      const { name, labels, annotations } = object.metadata;
      const texts = Object.entries<string>(stringData ?? {}).map(([key, text]) => [
        key,
        Buffer.from(String(text)).toString('base64'),
      ]);
      const metadata = { name, namespace: object.metadata.namespace || namespace, labels, annotations };
      return { ...object, metadata, ...(stringData && { data: { ...object.data, ...Object.fromEntries(texts) } }) };
    });
}

interface Pairing {
  readonly profile: DataProfile;
  /** The user's choice. */
  readonly to: string | undefined;
  /** The namespace's workloads that are not part of the source, as `sts/NAME`. */
  readonly others: readonly string[];
}

/** Returns the primary's workload, and then those of its replicas. @throws OperationError */
export function pairedParts(manifests: readonly KubeObject[], { profile, to, others }: Pairing): readonly Part[] {
  const plain = { ...profile, connection: {} };
  const servers = manifests
    .filter(isWorkload)
    .map(typed)
    .filter(
      (each) => profileFor(each, PROFILES)?.name === profile.name && storesData(each, containerFor(each, plain)!),
    );
  const primaries = servers.filter((each) => (to === undefined ? !isReplicaSet(each) : referenceTo(each) === to));
  if (primaries.length === 0)
    refuse(
      `the manifests have no ${to ?? 'StatefulSet or Deployment'} that runs ${managedBy(profile.name)?.name} without automatic failover. If its image has another name, give it the annotation ${PROFILE_ANNOTATION}: ${profile.name}`,
    );
  const fresh = primaries.filter((each) => !others.includes(referenceTo(each)));
  if (fresh.length > 1) refuse(`the manifests have ${listed(fresh.map(referenceTo))}. Choose one with --to`);
  const primary = fresh[0] ?? primaries[0]!;
  const all = [
    primary,
    ...servers.filter(
      (each) => each !== primary && isReplicaSet(each) && discoverPartners(each, [primary], PROFILES).length > 0,
    ),
  ];
  const taken = all.map(referenceTo).find((each) => others.includes(each));
  if (taken !== undefined)
    refuse(`${taken} already exists, and may have taken writes. Save what you need, and delete it with its claims`);
  const parts = all.map((workload) => ({ workload, volume: dataVolumeOf(workload, plain) }));
  const { replicas = 1 } = primary.spec;
  const name = referenceTo(primary);
  if (parts[0]!.volume === '') refuse(`the new ${name} would keep its data on no claim. Turn on its persistence`);
  if (replicas === 0) refuse(`the new ${name} has 0 replicas`);
  if (replicas > 1 && !templateNames(primary).includes(parts[0]!.volume))
    refuse(`the ${replicas} pods of the new ${name} would share one claim`);
  const { whyNoReplicas, setsUpReplica } = migrationOf(profile.name)!;
  if (whyNoReplicas !== undefined && replicas + all.length > 2)
    refuse(
      `the new manifests have replicas, but ${whyNoReplicas}. Migrate to one server, and seed its replicas afterwards`,
    );
  if (replicas > 1 && !setsUpReplica?.test(JSON.stringify([primary.spec.template, belongingsAmong(manifests, parts)])))
    refuse(
      `nothing in the manifests makes the ${replicas} pods of the new ${name} replicate, so clients would also reach empty servers. Migrate to one pod, and add replicas afterwards`,
    );
  return parts;
}
