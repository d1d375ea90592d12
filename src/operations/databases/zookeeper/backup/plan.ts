// Which server and which of its files a backup copies.
import { isWildcard } from '../reports.ts';
import { leads, type Server } from '../server.ts';

/**
 * Parses the transaction ID (zxid) in a file name such as `log.1a`. A log is named after its first transaction. A
 * snapshot is named after the last transaction before the snapshot started.
 */
export const zxidOf = (file: string): bigint => BigInt(`0x${file.split('.')[1]}`);

export const inOrder = (kind: 'snapshot' | 'log', files: readonly string[]): readonly string[] =>
  [...new Set(files)]
    .filter((file) => new RegExp(`^${kind}\\.[0-9a-f]+(\\.gz|\\.snappy)?$`).test(file))
    .sort((a, b) => Number(zxidOf(a) - zxidOf(b)));

/** Selects the two newest snapshots. The newest may be unfinished, and a restored server then loads the other. */
export const snapshotsIn = (files: readonly string[]): readonly string[] => inOrder('snapshot', files).slice(-2);

/** Selects the log files that are needed to replay the transactions from `zxid` onwards. */
export function logsFrom(zxid: bigint, files: readonly string[]): readonly string[] {
  const logs = inOrder('log', files);
  return logs.slice(
    Math.max(
      0,
      logs.findLastIndex((file) => zxidOf(file) <= zxid),
    ),
  );
}

/**
 * Returns the leader's pod name and state. A server that claims to lead but does not serve clients is ignored.
 *
 * @throws Error unless there is exactly one leader
 */
export function leaderIn(servers: ReadonlyMap<string, Server | Error>): readonly [string, Server] {
  const leaders = [...servers].flatMap(([name, each]) =>
    !(each instanceof Error) && each.serves && leads(each) ? [[name, each] as const] : [],
  );
  if (leaders.length === 1) return leaders[0]!;
  if (leaders.length > 1)
    throw new Error(`${leaders.map(([name]) => name).join(' and ')} each report being the leader`);
  const states = [...servers].map(
    ([name, each]) => `${name}: ${each instanceof Error ? each.message : each.serves ? each.mode : 'not in a quorum'}`,
  );
  throw new Error(`no leader with a quorum was found (${states.join('; ')})`);
}

/** The first host of the ensemble that is not a pod of this StatefulSet. */
export function outsiderIn(
  { ensemble = [] }: Pick<Server, 'ensemble'>,
  set: string,
  namespace: string,
): string | undefined {
  const own = new RegExp(`^localhost$|^127\\.0\\.0\\.1$|^${set}-\\d+(\\.[^.]+)?(\\.${namespace}(\\.svc\\b.*)?)?$`);
  return ensemble.find(({ host }) => !isWildcard(host) && !own.test(host))?.host;
}
