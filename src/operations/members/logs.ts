// Finds trouble that only a member's log shows: its pod stays Ready, and the server still answers queries.
import type { Clock } from '../../base/clock.ts';
import { rfc3339 } from '../../base/time.ts';
import type { PodLogs } from '../../client/exec.ts';
import { isReady } from '../base/facts/pod-facts.ts';
import { withKubeletTimeout } from '../base/kubelet-timeout.ts';
import type { MemberFacts, Notice, SetDataFacts } from '../base/member-facts.ts';
import type { Pod } from '../base/observed.ts';
import type { LoggedTrouble, Symptoms } from '../databases/service.ts';
import { clients } from './reasons.ts';
import { containerFor } from './select.ts';
import { symptomsOf } from './service.ts';
import type { DatabaseAccess } from './session.ts';

/** A finding expires this long after it was last logged. */
const WINDOW_MS = 600_000;
const MAX_LINES = 1000;
/** Bounds the work of the patterns. */
const MAX_LINE_LENGTH = 1000;
/** A rejection that was logged this close to a failed query explains that failure. */
const SAME_QUERY_MS = 30_000;

/** What one member's log showed. It holds no text from the log. */
interface LogSummary {
  readonly lastSeen: ReadonlyMap<LoggedTrouble, number>;
  /** The window had more than could be read. */
  readonly isPartial: boolean;
}

/** By pod name. A member whose log could not be read has no entry. */
export type MemberLogs = ReadonlyMap<string, LogSummary>;

function summaryOf(text: string, { line: form, log }: Symptoms): LogSummary {
  const patterns = Object.entries(log) as [LoggedTrouble, RegExp][];
  const lastSeen = new Map<LoggedTrouble, number>();
  const lines = text.split('\n');
  for (const line of lines) {
    const space = line.indexOf(' ');
    const message = form.exec(line.slice(space + 1, MAX_LINE_LENGTH))?.[1];
    if (message === undefined) continue;
    for (const [code, pattern] of patterns)
      if (pattern.test(message)) lastSeen.set(code, Date.parse(line.slice(0, space)));
  }
  // The client's limit on bytes cuts the log in the middle of a line.
  return { lastSeen, isPartial: lines.length > MAX_LINES || lines.at(-1) !== '' };
}

/** On a lost node, a pod is marked unready while its containers still look ready. Reading its log would time out. */
export const seemsLost = (pod: Pod): boolean =>
  !isReady(pod) && (pod.status.containerStatuses ?? []).every(({ ready }) => ready);

/** Reads the recent log of each member's database container, with one request each. It never rejects. */
export async function readMemberLogs(
  { sets, profile }: Pick<DatabaseAccess, 'sets' | 'profile'>,
  client: Partial<PodLogs>,
  clock: Clock,
): Promise<MemberLogs> {
  const symptoms = symptomsOf(profile.name);
  const found = new Map<string, LogSummary>();
  const read = async (pod: Pod, container: string | undefined): Promise<void> => {
    if (symptoms === undefined || client.logs === undefined || container === undefined || seemsLost(pod)) return;
    const { namespace = '', name = '' } = pod.metadata;
    const limits = { tailLines: MAX_LINES, sinceSeconds: WINDOW_MS / 1000 };
    const text = client.logs({ namespace, pod: name, container, timestamps: true, ...limits });
    found.set(name, summaryOf(await withKubeletTimeout(clock, text), symptoms));
  };
  await Promise.allSettled(
    sets.flatMap(({ set, pods }) => pods.map((pod) => read(pod, containerFor(set, profile)?.name))),
  );
  return found;
}

function noticesOf(report: MemberFacts, { lastSeen }: LogSummary, symptoms: Symptoms): readonly Notice[] {
  const { name: member, at, silent, notices = [] } = report;
  const recent = [...lastSeen].filter(([, time]) => at - time < WINDOW_MS);
  return recent.flatMap(([code, time]): readonly Notice[] => {
    if (code === 'ConnectionsRejected') {
      if (notices.some(({ why }) => why.reason === 'ConnectionsExhausted')) return [];
      if (silent !== undefined && symptoms.login.full === undefined && at - time < SAME_QUERY_MS)
        return [
          { severity: 'blocking', why: clients.ConnectionsExhausted({ member, setting: symptoms.connectionLimit }) },
        ];
    }
    return [{ severity: 'warning', why: clients[code]({ member, time: rfc3339(time) }) }];
  });
}

/** Adds the findings of the logs to fresh reports. The same `logs` may serve several queries, because findings expire. */
export function withLogFindings(data: SetDataFacts, logs: MemberLogs): SetDataFacts {
  const symptoms = symptomsOf(data.profile);
  if (symptoms === undefined) return data;
  const members = data.members.map((report): MemberFacts => {
    const log = logs.get(report.name);
    const found = log === undefined ? [] : noticesOf(report, log, symptoms);
    return {
      ...report,
      ...(found.length > 0 && { notices: [...(report.notices ?? []), ...found] }),
      checked: {
        ...report.checked,
        'container logs': log !== undefined,
        ...(log?.isPartial && { 'some log lines': false }),
      },
    };
  });
  return { ...data, members };
}
