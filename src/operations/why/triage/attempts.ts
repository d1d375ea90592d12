// Makes one connection from a member, and judges the client's error.
import type { ProbeStep } from '../../base/triage.ts';
import { type Attempt, type ClientDriver, PROBE_USER, READ_ONLY } from '../../databases/client-driver.ts';
import type { Peer, Session } from '../../databases/driver.ts';
import type { ClientPod } from './logins.ts';
import { notTried, type Result, runProbes } from './member-probes.ts';

export interface Prober {
  readonly session: Session;
  readonly driver: ClientDriver;
  readonly from: Peer;
  /** The server would delay later connections after a failed login. */
  readonly isDelayed?: boolean;
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** How far a client got. */
export type Verdict =
  | { readonly kind: 'served'; readonly readOnly?: string }
  | { readonly kind: 'unknown' | 'unreachable' | 'rejected' | 'error'; readonly message: string };

export const DELAYED: Verdict = { kind: 'unknown', message: 'the server delays connections after failed logins' };

const NETWORK =
  /connection refused|timed out|timeout expired|deadline exceeded|i\/o timeout|no route to host|unreachable|no such host|can't connect to|closed the connection unexpectedly|lost connection to/i;

/** An error that fits no pattern may be the probe's own, so it is never taken for a failure. */
export function verdictOf(error: string | null, { errors }: ClientDriver): Verdict {
  if (error === null) return { kind: 'served' };
  if (error.startsWith(READ_ONLY)) return { kind: 'served', readOnly: error.slice(READ_ONLY.length) };
  const lines = error.split('\n');
  const patterns = [
    ['unknown', errors.inconclusive],
    ['rejected', errors.rejected],
    ['error', errors.server],
    ['unreachable', NETWORK],
  ] as const;
  for (const [kind, pattern] of patterns) {
    const message = lines.find((line) => pattern.test(line));
    if (message !== undefined) return { kind, message };
  }
  return { kind: 'unknown', message: error };
}

export const logIn = ({ session, driver, from }: Prober, attempt: Attempt): Promise<Verdict> =>
  driver.attempt(session, from, attempt).then(
    (error) => verdictOf(error, driver),
    ({ message }: Error) => ({ kind: 'unknown', message }),
  );

/**
 * Logs in from a client's own container. Undefined if that proves nothing, as when the container lacks the database's
 * client program.
 */
export async function logInFrom(prober: Prober, client: ClientPod, attempt: Attempt): Promise<Verdict | undefined> {
  const { pod, container } = client;
  if (!prober.driver.triesFromClients || pod.status.phase !== 'Running') return undefined;
  const from = { name: pod.metadata.name ?? '', pod, container, ready: true, leaving: false, outdated: false };
  // The administrator's credentials must not reach an application's pod.
  const exec: Session['exec'] = (peer, words, options) => prober.session.exec(peer, words, { ...options, bare: true });
  const verdict = await logIn({ ...prober, from, session: { ...prober.session, exec } }, attempt);
  return verdict.kind === 'unknown' ? undefined : verdict;
}

/** Connects without a real account. */
export const greet = async (prober: Prober, address: Address): Promise<Verdict> =>
  prober.isDelayed
    ? DELAYED
    : logIn(prober, { ...address, user: prober.driver.mayBeOpen ? '' : PROBE_USER, password: '', database: '' });

export function connectResult(verdict: Verdict): Result {
  if (verdict.kind === 'unknown') return notTried(verdict.message);
  return verdict.kind === 'unreachable' ? { outcome: 'failed', message: verdict.message } : { outcome: 'passed' };
}

/** Whether a port accepts connections. */
export async function knock(prober: Prober, address: Address): Promise<Pick<ProbeStep, 'outcome' | 'message'>> {
  if (prober.driver.needsHandshake) return connectResult(await greet(prober, address));
  const probe = `port:${address.host}:${address.port}` as const;
  return (await runProbes(prober.session, prober.from, [probe]))(probe);
}
