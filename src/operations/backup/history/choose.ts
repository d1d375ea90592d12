// Chooses the history that a restore takes if the user names none. If two could be meant, it takes neither.
import { parseTime } from '../../../base/time.ts';
import { type Histories, type History, isIn } from './rivals.ts';

export interface Restoring {
  /** The cluster that is being restored to. */
  readonly cluster: string | undefined;
  /** The restore is of the latest data, and not to a point in time. */
  readonly isLatest: boolean;
  /** The names of the backups after which the user has accepted a change of the data. */
  readonly accepted: readonly string[];
  /** The UID of the workload that a recovery replaces. */
  readonly replacing?: string | undefined;
}

type HistoryChoice =
  | { readonly history: History | undefined }
  | { readonly doubt: string; readonly among: readonly History[] };

const uidOf = ([newest]: History): string | undefined => newest!.spec.uid;

/** The histories that have taken the place of a replaced one, and have a backup to offer. */
function successorsOf(histories: Histories, own: History): readonly History[] {
  const { standing, takeovers } = histories;
  if (standing.includes(own)) return [];
  const replacingUids = takeovers.filter(({ from }) => from === uidOf(own)).map(({ by }) => by);
  const replacement = histories.having(({ spec }) => replacingUids.includes(spec.uid ?? ''));
  const related = [own, replacement ?? own].flatMap((each) => histories.relativesOf(each));
  const hasUsableBackup = (each: History): boolean => histories.latest(undefined, [each]) !== undefined;
  return standing.filter((each) => related.includes(each) && hasUsableBackup(each));
}

/** A history that was replaced gives way to its successors, and never to an earlier database of the same cluster. */
function candidatesIn(histories: Histories, cluster: string | undefined): readonly History[] {
  const latest = histories.latest(cluster);
  const isLocal = latest !== undefined && isIn(cluster, latest);
  const successors = isLocal ? successorsOf(histories, latest) : [];
  return successors.length > 0 ? successors : histories.all.filter((own) => successorsOf(histories, own).length === 0);
}

function wroteAfterTakeover(histories: Histories, history: History): boolean {
  const takeover = histories.replacementOf(history);
  // The time of a takeover is in whole seconds.
  return takeover !== undefined && histories.endOf(history) >= parseTime(takeover.time) + 1000;
}

/** Whether `history` looks like a new installation that followed the loss of `other`. */
function isReinstallOf(histories: Histories, history: History, other: History): boolean {
  const beganAt = parseTime(history.at(-1)!.status.holdsUntil);
  return histories.isStandIn(history, other) && histories.endOf(other) <= beganAt;
}

export function chooseHistory(
  histories: Histories,
  { cluster, isLatest, accepted, replacing }: Restoring,
): HistoryChoice {
  const all = candidatesIn(histories, cluster);
  const running = replacing === undefined ? undefined : all.find((own) => uidOf(own) === replacing);
  const candidates = all.length > 1 ? all.filter((own) => own !== running) : all;
  const history = histories.latest(cluster, candidates);
  if (history === undefined) return { history };
  const doubt = (why: string, others: readonly History[]): HistoryChoice => ({
    doubt: why,
    among: [history, ...others],
  });

  const replacesOther = running !== undefined && running !== history;
  if (replacesOther && !histories.isStandIn(running, history))
    return doubt('is running here, and its backups do not show that it is empty', [running]);

  const remote = isIn(cluster, history) ? [] : histories.remoteRivalsOf(history);
  const rivals = remote.filter((other) => candidates.includes(other));
  if (rivals.length > 0)
    return doubt('has backups from several clusters, and the latest may be of a database that no client used', rivals);

  if (wroteAfterTakeover(histories, history))
    return doubt(
      'wrote to the store after another database had replaced it, and that one has no backup for this restore',
      [],
    );

  const isAccepted = (other: History): boolean => other.some(({ metadata }) => accepted.includes(metadata.name));
  const isLost = (other: History): boolean => isReinstallOf(histories, history, other) && !isAccepted(other);
  const lost = isLatest ? candidates.filter(isLost) : [];
  return lost.length > 0 ? doubt('was installed again, and has less than half of its earlier data', lost) : { history };
}
