import { PERSISTENT_VOLUME_CLAIMS, PODS } from '../../client/resources.ts';
import { firstClaims, loader, loaderName } from '../../operations/backup/index.ts';
import { UserError } from '../output.ts';
import { answerOf, runnerIn } from './in-member.ts';
import type { KeptBackup } from './kept.ts';
import { contentOf } from './kept-log.ts';
import { untilGone } from './place.ts';
import type { Task } from './task.ts';
import { POD_MS, until } from './until.ts';

/** What the database found in the data when it had recovered; nothing where its profile cannot say. */
export interface Found {
  /** Of the newest commit or checkpoint. */
  readonly time?: string;
  readonly position?: number;
  readonly notes?: readonly string[];
}

/** Puts the data on the volumes of the first member, before there is one, and replays the log on them. */
export async function load(task: Task, pieces: readonly KeptBackup[], at: string | undefined): Promise<Found> {
  const { client, connection, namespace, kept, set, profile } = task;
  const { load: loadData, log, recover } = profile.backup!;
  const end = pieces.at(-1)?.backup.status.log;
  for (const claim of firstClaims(set)) {
    await client.create({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, claim);
    task.scratch.add(claim.metadata.name ?? '');
  }
  const [target, pod] = [{ ...PODS, namespace }, loaderName(set)];
  await client.create(target, loader(set, profile));
  await until(
    `pod ${namespace}/${pod} runs`,
    POD_MS,
    async () => (await client.get(target, pod)).status.phase === 'Running',
  );
  const run = runnerIn(connection, set, profile, pod);
  const fail = (what: string) => (error: Error) => {
    throw new UserError(`${what} by ${namespace}/${pod}: ${error.message}`);
  };
  await run(loadData, { input: kept.data() }).catch(fail('the data could not be put in place'));
  if (end !== undefined)
    await run(log!.load, { input: contentOf(pieces) }).catch(fail('the log could not be put in place'));
  const values = { term: end?.term ?? '', at: end === undefined ? '' : (at ?? '') };
  const found: Found =
    recover === undefined
      ? {}
      : await answerOf(run, recover, { values }).catch(fail('the data could not be recovered'));
  // A database takes the first record that it cannot read for the end of its log.
  if (end !== undefined && at === undefined && (found.position ?? 0) < end.marked)
    throw new UserError(
      `the log goes until ${end.time}, and could be replayed only until ${found.time}. Name a moment before that with --at.`,
    );
  await client.delete(target, pod);
  await untilGone(task, PODS, pod);
  return found;
}
