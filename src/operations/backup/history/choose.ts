// Chooses the history that a restore takes if the user names none. If two could be meant, it takes neither.
import { parseTime } from '../../../base/time.ts';
import type { Histories, History } from './rivals.ts';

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

/** The histories that have taken the place of a replaced one, and have a backup to offer. */
function successorsOf(histories: Histories, own: History): readonly History[] {
  const { standing, takeovers } = histories;
  if (standing.includes(own)) return [];
  const heirs = takeovers.filter(({ from }) => from === own[0]!.spec.uid).map(({ by }) => by);
  const heir = histories.having(({ spec }) => heirs.includes(spec.uid ?? ''));
  const related = [own, heir ?? own].flatMap((each) => histories.relativesOf(each));
  return standing.filter((each) => related.includes(each) && histories.latest(undefined, [each]) !== undefined);
}

/** A history that was replaced gives way to its successors, and never to an earlier database of the same cluster. */
function candidatesIn(histories: Histories, cluster: string | undefined): readonly History[] {
  const latest = histories.latest(cluster);
  const isLocal = cluster !== undefined && latest?.[0]?.spec.cluster === cluster;
  const successors = isLocal ? successorsOf(histories, latest) : [];
  return successors.length > 0 ? successors : histories.all.filter((own) => successorsOf(histories, own).length === 0);
}

export function chooseHistory(
  histories: Histories,
  { cluster, isLatest, accepted, replacing }: Restoring,
): HistoryChoice {
  const all = candidatesIn(histories, cluster);
  const present = all.find(([newest]) => replacing !== undefined && newest!.spec.uid === replacing);
  const candidates = all.length > 1 ? all.filter((own) => own !== present) : all;
  const history = histories.latest(cluster, candidates);
  if (history === undefined) return { history };
  const doubt = (why: string, others: readonly History[]): HistoryChoice => ({
    doubt: why,
    among: [history, ...others],
  });
  if (present !== undefined && present !== history && !histories.isStandIn(present, history))
    return doubt('is running here, and its backups do not show that it is empty', [present]);

  const isLocal = cluster !== undefined && history[0]!.spec.cluster === cluster;
  const twins = isLocal ? [] : histories.twinsOf(history).filter((other) => candidates.includes(other));
  if (twins.length > 0)
    return doubt('has backups from several clusters, and the latest may be of a database that no client used', twins);

  const takeover = histories.replacementOf(history);
  // The time of a takeover is in whole seconds.
  if (takeover !== undefined && histories.endOf(history) >= parseTime(takeover.time) + 1000)
    return doubt(
      'wrote to the store after another database had replaced it, and that one has no backup for this restore',
      [],
    );

  const isLost = (other: History): boolean =>
    histories.isStandIn(history, other) &&
    histories.endOf(other) <= parseTime(history.at(-1)!.status.holdsUntil) &&
    !other.some(({ metadata }) => accepted.includes(metadata.name));
  const lost = isLatest ? candidates.filter(isLost) : [];
  return lost.length > 0 ? doubt('was installed again, and has less than half of its earlier data', lost) : { history };
}
