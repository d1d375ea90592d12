// Gives a slow member more time before a command takes its state as unknown. A controller does not need that, because
// it asks again anyway.
import { unlessCancelled } from '../base/context.ts';
import { isTerminating } from '../base/facts/pod-facts.ts';
import type { Pod } from '../base/observed.ts';
import { MemberTimeout, type MemberTransport } from './transport.ts';

const EXTRA_MS = 20_000;

/** Returns a transport that allows `extraMs` more for each request, and adds the pods that time out to `late`. */
function watched(transport: MemberTransport, timeoutMs: number, extraMs: number, late: Set<string>): MemberTransport {
  const noted = <T>(pod: Pod, answer: Promise<T>): Promise<T> =>
    answer.catch((error: unknown) => {
      if (error instanceof MemberTimeout && !isTerminating(pod)) late.add(pod.metadata.uid ?? '');
      throw error;
    });
  return {
    ...transport,
    http: (pod, port, path, post, ms = timeoutMs) => noted(pod, transport.http(pod, port, path, post, ms + extraMs)),
    exec: (pod, container, command, ms = timeoutMs, options = {}) =>
      noted(pod, transport.exec(pod, container, command, ms + extraMs, options)),
  };
}

/**
 * Runs `query`, and once more with longer timeouts if a member was too slow. All members are asked again, so that their
 * answers are from one moment. A member that misses that too gets no more time until it has answered in time again.
 */
export async function patiently<T>(
  transport: MemberTransport,
  query: (transport: MemberTransport) => Promise<T>,
): Promise<T> {
  if (transport.patience === undefined) return query(transport);
  const { timeoutMs, hanging, signal } = transport.patience;
  const late = new Set<string>();
  const first = await query(watched(transport, timeoutMs, 0, late));
  for (const uid of hanging) if (!late.has(uid)) hanging.delete(uid);
  if (signal.aborted || [...late].every((uid) => hanging.has(uid))) return first;
  // A cancelled command has no use for a better answer.
  return unlessCancelled(signal, query(watched(transport, timeoutMs, EXTRA_MS, hanging))).catch(() => first);
}
