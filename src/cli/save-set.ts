import { systemClock } from '../base/clock.ts';
import { rfc3339 } from '../base/time.ts';
import {
  type Backup,
  type BackupStatus,
  type Mark,
  manifestsFor,
  nextPiece,
  spanUntil,
} from '../operations/backup/index.ts';
import type { BackupStore } from '../operations/backup/stores/index.ts';
import type { StatefulSet } from '../operations/why/observed.ts';
import { type Asked, askLeader } from './ask-leader.ts';
import { markLog, type Run, runnerIn } from './backups/in-member.ts';
import { backupsOfVery } from './backups/in-store.ts';
import { pieceName, piecesOfLog } from './backups/log-pieces.ts';
import type { Records } from './backups/records.ts';
import { writeBackup } from './backups/write.ts';
import { UserError } from './output.ts';
import type { Reached } from './reach.ts';

interface Order extends Pick<Reached, 'client' | 'connection'> {
  readonly place: { readonly namespace: string; readonly name: string };
  readonly store: BackupStore;
  /** Who can read it; null: everybody who may read the store. */
  readonly recipients: readonly Buffer[] | null;
  readonly records: Records;
  warn(text: string): void;
}

const inLeader = ({ connection }: Order, { set, profile, leader }: Asked): Run =>
  runnerIn(connection, set as unknown as StatefulSet, profile, leader.facts.name);

function described(
  name: string,
  { set, profile, leader }: Asked,
  status: Omit<BackupStatus, 'version' | 'format'>,
): Backup {
  const { name: statefulSet = '', namespace = '', uid } = set.metadata;
  const { name: member, version, format } = leader.facts;
  return {
    apiVersion: 'perdure.dev/v1alpha1',
    kind: 'Backup',
    metadata: { name, namespace },
    spec: { statefulSet, uid, profile: profile.name, member },
    status: { ...status, version, format },
  };
}

/** Copies the data that the leader of a set has, with the manifests. */
export async function backUp(order: Order, withSecrets: boolean): Promise<Backup> {
  const { client, connection, place, store, recipients, records, warn } = order;
  // What the leader has now is in what is copied from now on.
  const holdsUntil = rfc3339(systemClock.now());
  const asked = await askLeader(client, connection, place);
  const { set, pods, profile, leader } = asked;
  const { manifests, unread } = await manifestsFor(client, { set, pods, profile: profile.name, withSecrets });
  if (unread.length > 0)
    warn(`not allowed to read ${unread.join(', ')}: what the set has of these is not in the backup`);
  const name = `${place.name}-${holdsUntil.replace(/[-:]/g, '').toLowerCase()}`;
  const run = inLeader(order, asked);
  const { save, log } = profile.backup!;
  const mark = async (): Promise<Mark | undefined> =>
    log && markLog(run, log.mark).catch((error: Error) => void warn(`no log can follow this backup: ${error.message}`));
  const before = await mark();
  let after: Mark | undefined;
  const backup = await writeBackup(store, {
    ...{ name, manifests, recipients },
    async save(output) {
      await run(save, { output });
      after = before && (await mark());
    },
    describe: (written) =>
      described(name, asked, {
        holdsUntil,
        // To the next whole second: it has nothing of after that.
        endedAt: rfc3339(systemClock.now() + 999),
        position: leader.facts.received,
        ...(before && after?.term === before.term && { log: spanUntil(before.position, after) }),
        ...written,
      }),
  }).catch((error: Error) => {
    throw new UserError(`the backup of ${place.namespace}/${place.name} failed: ${error.message}`);
  });
  await records.saved(backup, store.address(name));
  return backup;
}

/** Copies what the leader has logged since the last time, or since the newest backup. */
export async function backUpLog(order: Order): Promise<Backup> {
  const { client, connection, place, store, recipients, records, warn } = order;
  const fail = ({ message }: { readonly message: string }): never => {
    throw new UserError(`the log of ${place.namespace}/${place.name} was not saved: ${message}`);
  };
  const asked = await askLeader(client, connection, place);
  const { profile, leader } = asked;
  const log = profile.backup?.log ?? fail({ message: `profile ${profile.name} knows of no log. Leave out --log.` });
  const set = { statefulSet: place.name, uid: asked.set.metadata.uid };
  const [backup] = await backupsOfVery(store, set);
  const span = backup?.status.log;
  const anew = 'Take a backup without --log';
  if (backup === undefined || span === undefined)
    return fail({ message: `${store.address('')} has no backup of this set that it could follow. ${anew} first.` });
  const { name: base } = backup.metadata;
  if ((backup.spec.encryption === undefined) !== (recipients === null))
    fail({
      message: `${base} is ${recipients === null ? '' : 'not '}encrypted. Use --key-file for both, or for neither.`,
    });
  // Before the mark: what another run saves meanwhile would seem to be ahead of the database.
  const last = (await piecesOfLog(store, backup)).at(-1);
  const run = inLeader(order, asked);
  const mark = await markLog(run, log.mark).catch(fail);
  if (mark.database !== span.database) fail({ message: `the database was made anew since ${base}. ${anew}.` });
  const next = nextPiece(span, last, mark);
  const more = `raise ${log.keptBy ?? 'what members keep'} or save it more often`;
  if ('broken' in next) {
    const message = {
      dropped: `there is a gap, ${leader.facts.name} has dropped log that the store lacks. ${anew}, and ${more}.`,
      diverged: `${leader.facts.name} lacks changes that ${base} has, as after a failover. ${anew}.`,
      rewound: `the store has more of it than ${leader.facts.name}. If its volume was put back, go on in another store.`,
    }[next.broken];
    return fail({ message });
  }
  const piece = spanUntil(next.after.to, mark);
  const { from, to, term } = piece;
  if (next.skips) warn(`the log has a gap before ${base}: moments in it cannot be restored`);
  if (mark.keeps !== undefined && to - from > mark.keeps / 2)
    warn(`${to - from} ${profile.unit} of log were waiting, and members are sure to keep only ${mark.keeps}: ${more}`);
  const name = pieceName(set, piece);
  const saved = await writeBackup(store, {
    ...{ name, manifests: [], recipients, compress: true },
    save: (output) => run(log.save, { output, values: { fromTerm: next.after.term, from, term, to } }),
    describe: (written) => described(name, asked, { holdsUntil: mark.time, position: to, log: piece, ...written }),
  }).catch(fail);
  await records.update(backup, { logUntil: mark.time });
  return saved;
}
