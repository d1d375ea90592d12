// Code shared by database-native backups and by backups that copy claims.

import { sha256Hex } from '../../base/hash.ts';
import { rfc3339 } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Context } from '../base/context.ts';
import type { Pod } from '../base/observed.ts';
import { listed } from '../base/text.ts';
import { reportPartial } from '../custody/risks.ts';
import type { Workload } from '../workload/database.ts';
import type { Omission } from '../workload/survey.ts';
import type { Volume } from '../workload/volumes.ts';
import type { BackupStatus, SavedVolume } from './format.ts';
import { manifestOf, manifestsFor } from './manifests.ts';
import type { Ownership } from './retention/owner.ts';
import { NEEDS_KEY, NOT_ASKED, outlineIn } from './secret-outlines.ts';
import type { VolumeOptions } from './volumes/plan.ts';
import { type Destination, encrypts } from './write.ts';

export interface SaveOptions extends VolumeOptions {
  /** Also saves the values of the Secrets that the pods use, if the backup is encrypted. */
  readonly withSecrets?: boolean | undefined;
  /** Copies the files of MySQL or MariaDB instead of taking a dump. */
  readonly physical?: boolean | undefined;
  /** If false, the backup records no row or key counts, so a restore cannot compare its counts with the source's. */
  readonly counts?: boolean | undefined;
  /**
   * If true, checksums of the values are recorded even for a physical backup. Computing them reads every value in the
   * source database.
   */
  readonly valueChecksums?: boolean | undefined;
  /**
   * Which claims are copied:
   * - `auto` (the default): the claims that the database's own backup does not cover.
   * - `none`: no claims.
   * - `only`: all claims, instead of taking the database's own backup.
   */
  readonly volumes?: 'auto' | 'none' | 'only' | undefined;
}

/** One backup that is about to be written. */
export interface SaveOrder {
  readonly destination: Destination;
  readonly name: string;
  readonly holdsUntil: string;
  readonly options: SaveOptions;
  readonly ownership?: Ownership;
  /** Nothing is stored unless these claims can be copied. */
  readonly neededClaims?: readonly string[];
  /**
   * The API objects that record which member was the leader before the database stopped. They are saved with the
   * manifests. If a restore lacked them, a stale member could start first and be elected.
   */
  readonly leaderRecords?: readonly KubeObject[];
  /**
   * The old claims and objects that a restore has replaced. If given, they are backed up instead of the workload's
   * current ones. `claims` maps the name under which each old claim is kept to the name that the workload used.
   */
  readonly kept?: { readonly claims: ReadonlyMap<string, string>; readonly objects: readonly KubeObject[] } | undefined;
  /**
   * An application is backed up in parts, one per workload. This map has the outcome for each claim that another part
   * has already saved: null if all its files were saved, or the reason why some were not.
   */
  readonly savedClaims?: ReadonlyMap<string, string | null>;
}

/** The backup's end time. It is rounded up to a whole second, so that no write in the backup is later. */
export const endOf = ({ clock }: Context): string => rfc3339(clock.now() + 999);

/** Why the backup has no Secret's value, or null if it has them. */
export function whyNoSecrets({ options, destination }: SaveOrder): string | null {
  if (!options.withSecrets) return NOT_ASKED;
  return encrypts(destination) ? null : NEEDS_KEY;
}

export async function readManifests(
  context: Context,
  { set, profile }: Workload,
  pods: readonly Pod[],
  order: SaveOrder,
) {
  context.report({ kind: 'step', step: 'inventory', description: 'list volumes and manifests' });
  const { withSecrets = false } = order.options;
  const wanted = { set, pods, profile: profile?.name ?? '', withSecrets };
  const found = await manifestsFor(context.client, wanted);
  if (found.unread.length > 0)
    context.warn('next-step', `no permission to read ${found.unread.join(', ')}, so the backup does not include them`);
  if (found.deniedSecrets.length > 0)
    reportPartial(
      context,
      `the backup lacks Secret ${found.deniedSecrets.join(', ')}, which it may not read. For the Jobs of a schedule, run "perdure protect" again`,
    );
  const manifests = found.manifests.map((each) => {
    const kept = order.kept?.objects.find(
      ({ kind, metadata }) => kind === each.kind && metadata.name === each.metadata.name,
    );
    return kept === undefined || outlineIn(each) ? each : manifestOf(kept);
  });
  const records = (order.leaderRecords ?? []).map(({ subsets: _, ...record }) => manifestOf(record as KubeObject));
  return { ...found, manifests: [...manifests, ...records], whyNoSecrets: whyNoSecrets(order) };
}

/**
 * Builds the inventory's map of copied volumes. Each value says why some of the volume's claims are missing. Null means
 * that none is missing.
 */
export function copiedVolumes(saved: readonly Pick<SavedVolume, 'volume'>[], omitted: readonly Omission[]) {
  const reasons = (volume: string): string[] =>
    omitted.filter(({ name }) => name === volume).map(({ reason }) => reason);
  return new Map<string, string | null>([
    ...saved.map(({ volume }) => [volume, null] as const),
    ...omitted.map(({ name }) => [name, listed(reasons(name))] as const),
  ]);
}

/**
 * Builds the inventory's entries for volumes that another part has saved. Each value says why files are missing. Null
 * means that none is missing.
 */
export const savedElsewhere = (volumes: readonly Volume[], { savedClaims }: SaveOrder) =>
  volumes.flatMap(({ name, persistentVolumeClaim: claim }) => {
    const reason = savedClaims?.get(claim?.claimName ?? '');
    return reason === undefined ? [] : [[name, reason] as const];
  });

interface Component {
  readonly bytes: number;
  readonly sourceBytes: number;
  readonly checksum: string;
}

/**
 * Computes the overall lengths and checksums of a backup from its components, such as its volumes. This is for backups
 * that have no single `data` file to take them from.
 */
export function totalsOf(components: readonly Component[]): Pick<BackupStatus, 'bytes' | 'sha256' | 'source'> {
  const sum = (field: 'bytes' | 'sourceBytes'): number => components.reduce((all, each) => all + each[field], 0);
  const sha256 = sha256Hex(components.map(({ checksum }) => checksum).join('\n'));
  return { bytes: sum('bytes'), sha256, source: { bytes: sum('sourceBytes'), sha256 } };
}
