import { rfc3339 } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type Context, contextOf, failedTo, type OperationContext, OperationError, pause } from '../base/context.ts';
import { containerFor } from '../members/index.ts';
import { type Pruned, prune } from './catalog.ts';
import type { Backup, Contents, Inventory, Reading } from './format.ts';
import { type Mark, spanUntil } from './log.ts';
import { manifestsFor } from './manifests.ts';
import { contentsOf, countedIn } from './proof/contents.ts';
import { inventoryOf, unrestorable } from './proof/inventory.ts';
import { type Survey, surveyOf } from './proof/survey.ts';
import { Records } from './records.ts';
import { describe, markLog, openSource, type Source, type SourceOptions } from './source.ts';
import { AccessDenied } from './stores/store.ts';
import { rowsOf } from './transfer/member.ts';
import { CommandFailed } from './transfer/transfer.ts';
import { writeBackup } from './write.ts';

export interface BackupOptions extends SourceOptions {
  /** Also saves the Secrets that the pods use. */
  readonly withSecrets?: boolean | undefined;
  /** Then deletes older backups of this StatefulSet, except this many good ones and the last verified one. */
  readonly keep?: number | undefined;
  /** False: does not count rows or keys, so a restore has nothing to compare with. */
  readonly counts?: boolean | undefined;
}

export interface BackupResult extends Backup, Partial<Pruned> {
  /** What `restore` takes. */
  readonly path: string;
  readonly warnings: readonly string[];
}

/**
 * Copies a StatefulSet's data from its leader, and its manifests, into a store. A failed or cancelled backup leaves nothing there.
 * @example await backup({ namespace: 'shop', name: 'db', store: 's3://backups/shop', keep: 14 }, { client });
 * @throws OperationError
 */
export async function backup(options: BackupOptions, given: OperationContext): Promise<BackupResult> {
  const context = contextOf(given);
  const { namespace, name, keep } = options;
  if (keep !== undefined && !(Number.isInteger(keep) && keep >= 1))
    throw new OperationError(`keep must be a positive integer, not ${keep}`);
  const failed = failedTo(context, `the backup of ${namespace}/${name} failed`);
  const { source, holdsUntil } = await begin(context, options).catch(failed);
  const { store } = source;
  const saved = await save(context, source, options, holdsUntil).catch(failed);
  const path = store.address(saved.metadata.name);
  const records = new Records(context);
  await records.saved(saved, path);
  if (keep === undefined) return { path, ...saved, warnings: context.warnings };
  context.report({ kind: 'step', step: 'prune', description: 'delete old backups' });
  const pruned = await prune(store, saved, keep).catch(failedTo(context, `${path} is saved, but retention failed`));
  await records.deleted(namespace, pruned.deleted);
  return { path, ...saved, ...pruned, warnings: context.warnings };
}

const nameAt = (set: string, time: string): string => `${set}-${time.replace(/[-:]/g, '').toLowerCase()}`;

async function begin(context: Context, options: BackupOptions) {
  for (;;) {
    // Before the leader is asked: all that it has acknowledged by now is in any copy that starts later.
    const holdsUntil = rfc3339(context.clock.now());
    const source = await openSource(context, options);
    // Credentials that may only write cannot list.
    const taken = await source.store.list(nameAt(options.name, holdsUntil)).catch((error: unknown) => {
      if (error instanceof AccessDenied) return new Map();
      throw error;
    });
    if (taken.size === 0) return { source, holdsUntil };
    await pause(context, 1000);
  }
}

async function takeInventory(context: Context, source: Source, withSecrets: boolean) {
  const { set, profile, commands, leader, member } = source;
  context.report({ kind: 'step', step: 'inventory', description: 'list volumes and manifests' });
  const wanted = { set: set as unknown as KubeObject, pods: leader.pods, profile: profile.name, withSecrets };
  const { manifests, unread, claimSizes } = await manifestsFor(context.client, wanted);
  if (unread.length > 0)
    context.warn(`no permission to read ${unread.join(', ')}, so the backup does not include them`);
  const container = containerFor(set, profile, leader.pod.spec.containers)!;
  const image = containerFor(set, profile)?.image;
  if (!container.image?.endsWith(image ?? ''))
    context.warn(`${member.name} runs ${container.image}, but a restore will start ${image} from the pod template`);
  const survey = commands.survey === undefined ? null : await surveyOf(member, commands.survey, container);
  const refusal = survey && unrestorable(set, survey);
  if (refusal) throw new OperationError(refusal);
  const inventory: Inventory = {
    ...inventoryOf({ set, pod: leader.pod, container, survey, withSecrets, manifests, unread }),
    claimSizes,
  };
  return { manifests, survey, inventory };
}

/** Starts recording what the source holds; the function that it returns finishes after the copy. */
async function recordContents(
  context: Context,
  { commands, member }: Source,
  survey: Survey | null,
  isWanted: boolean,
): Promise<() => Promise<Contents>> {
  const identity = survey?.identity === undefined ? {} : { identity: survey.identity };
  if (!isWanted) return async () => ({ ...identity, unknown: 'the backup was taken with --no-counts' });
  const unknown = (error: unknown): Contents => {
    if (!(error instanceof CommandFailed)) throw error;
    context.warn(`a restore will have nothing to compare with, because the source could not be read: ${error.message}`);
    return { ...identity, unknown: 'the source could not be read' };
  };
  const announce = (): void =>
    context.report({ kind: 'step', step: 'count', description: 'record what the source holds' });
  const { count, read } = commands;
  if (count !== undefined)
    return () => {
      announce();
      return member
        .text(count, { state: survey?.state ?? '' })
        .then((text) => ({ ...identity, ...contentsOf(countedIn(rowsOf(text))) }), unknown);
    };
  announce();
  const before: Reading | Contents = await member.run(read).catch(unknown);
  if (!('sha256' in before)) return async () => before;
  return () => member.run(read).then((after) => ({ ...identity, read: [before, after] }), unknown);
}

async function save(context: Context, source: Source, options: BackupOptions, holdsUntil: string) {
  const name = nameAt(options.name, holdsUntil);
  const { commands, leader, member, store, recipients } = source;
  const { log } = commands;
  const mark = async (): Promise<Mark | undefined> =>
    log &&
    markLog(member, log.mark).catch((error: Error) => {
      context.signal.throwIfAborted();
      return void context.warn(`point-in-time recovery cannot start from this backup: ${error.message}`);
    });
  // The marks are transactions. They stay outside the survey and the count, so that an idle database is seen to be idle.
  const before = await mark();
  const { manifests, survey, inventory } = await takeInventory(context, source, options.withSecrets ?? false);
  const finishContents = await recordContents(context, source, survey, options.counts ?? true);
  context.report({ kind: 'step', step: 'copy', description: `copy the data from ${member.name}` });
  return writeBackup(context, store, {
    ...{ name, manifests, recipients, expectedBytes: survey?.bytes },
    save: (output) => member.run(commands.save, {}, { output }),
    async describe(written) {
      // Rounded up: the backup holds no later write.
      const endedAt = rfc3339(context.clock.now() + 999);
      const contents = await finishContents();
      const after = before && (await mark());
      const span = before && after?.term === before.term && { log: spanUntil(before.position, after) };
      const position = leader.facts.received;
      return describe(name, source, { holdsUntil, endedAt, position, ...span, ...written, inventory, contents });
    },
  });
}
