import type { Client } from '../../client/client.ts';
import type { PodExec } from '../../client/exec.ts';
import type { Connection } from '../../client/kubeconfig.ts';
import { STORAGE_CLASSES } from '../../client/resources.ts';
import { setApart } from '../../operations/backup/index.ts';
import { type DataProfile, PROFILES, profilesIn } from '../../operations/data/index.ts';
import { profileOf } from '../../operations/data/profile.ts';
import type { StatefulSet } from '../../operations/why/observed.ts';
import type { KubeObject } from '../../schema/object.ts';
import { UserError } from '../output.ts';
import type { KeptBackup } from './kept.ts';

interface Order {
  readonly client: Client & PodExec;
  readonly connection: Connection;
  readonly namespace: string;
  readonly kept: KeptBackup;
  readonly test: boolean;
  warn(text: string): void;
}

/** What a restore makes, and where. */
export interface Task extends Order {
  readonly profile: DataProfile;
  readonly set: StatefulSet;
  /** All but the set, without a namespace. */
  readonly objects: readonly KubeObject[];
  /** Where they differ from the backup. */
  readonly changed: readonly string[];
  /** Claims that this very restore has made, and that go when it ends. */
  readonly scratch: Set<string>;
}

interface Choices {
  readonly sourceIsGone: boolean;
  readonly withLog: boolean;
  readonly storageClass: string | undefined;
}

/** With all claims of this class, and without the classes they had. */
function inClass(storageClassName: string, objects: readonly KubeObject[]): readonly KubeObject[] {
  const moved = (claim: KubeObject): KubeObject => ({ ...claim, spec: { ...claim.spec, storageClassName } });
  return objects.flatMap((object) => {
    if (object.kind !== 'StatefulSet') return object.kind === 'StorageClass' ? [] : object;
    return { ...object, spec: { ...object.spec, volumeClaimTemplates: object.spec.volumeClaimTemplates?.map(moved) } };
  });
}

/** @throws UserError where nothing says how it is restored, or it would meet its source */
export async function taskOf(order: Order, { sourceIsGone, withLog, storageClass }: Choices): Promise<Task> {
  const { client, namespace, kept, test } = order;
  const { metadata, spec } = kept.backup;
  let saved: readonly KubeObject[] = kept.manifests;
  if (storageClass !== undefined) {
    const found = await client.get<KubeObject>(STORAGE_CLASSES, storageClass).catch((error: Error) => {
      throw new UserError(`--storage-class: ${error.message}`);
    });
    saved = [found, ...inClass(storageClass, saved)];
  }
  // That of the cluster first: it can be mended.
  const profile = [
    ...(await profilesIn(client)).filter((each) => !PROFILES.includes(each)),
    ...saved.flatMap((object) => (object.kind === 'DataProfile' ? (profileOf(object) ?? []) : [])),
    ...PROFILES,
  ].find(({ name }) => name === spec.profile);
  if (profile?.backup === undefined || (withLog && !(profile.backup.log && profile.backup.recover)))
    throw new UserError(
      `there is no profile ${spec.profile} here that says how it is restored${withLog ? ' with its log' : ''}`,
    );
  const { objects, changed, shares } = setApart(saved, { from: metadata.namespace, to: namespace, profile, test });
  if (shares.length > 0 && !sourceIsGone)
    throw new UserError(
      `a copy of ${metadata.namespace}/${spec.statefulSet} could join or disturb it: ${shares.join('; ')}. Nothing was changed. Where the source and its state there are gone, or out of reach: --source-is-gone`,
    );
  const found = objects.find(({ kind }) => kind === 'StatefulSet');
  if (found === undefined) throw new UserError(`${kept.address}: there is no StatefulSet in its manifests`);
  const set = { ...found, metadata: { ...found.metadata, namespace } } as unknown as StatefulSet;
  return { ...order, profile, set, changed, scratch: new Set(), objects: objects.filter((object) => object !== found) };
}
