import type { Clock } from '../../base/clock.ts';
import type { Pod } from '../base/observed.ts';
import type { MemberTransport } from './transport.ts';

/** One request to a member, with its response or its error. */
export interface TracedQuery {
  readonly member: string;
  readonly http?: { readonly port: number; readonly path: string; readonly post?: object };
  readonly exec?: { readonly container: string; readonly command: readonly string[] };
  /** Text from a command, or JSON from an HTTP request. */
  readonly answer?: unknown;
  readonly error?: string;
  readonly tookMs: number;
}

/** A transport that records its requests, in the order in which they end. Standard input is left out, since it carries credentials. */
export function traced(
  inner: MemberTransport,
  clock: Clock,
  password: string | undefined,
): { readonly transport: MemberTransport; readonly queries: readonly TracedQuery[] } {
  const queries: TracedQuery[] = [];
  const masked = (text: string): string => (password ? text.replaceAll(password, '***') : text);
  async function record<T>(
    { metadata }: Pod,
    request: Pick<TracedQuery, 'http' | 'exec'>,
    sent: Promise<T>,
  ): Promise<T> {
    const start = clock.monotonic();
    const outcome = await sent.then(
      (answer) => ({ answer: typeof answer === 'string' ? masked(answer) : answer }),
      (error: Error) => ({ error: masked(error.message) }),
    );
    queries.push({
      member: metadata.name ?? '',
      ...request,
      ...outcome,
      tookMs: Math.round(clock.monotonic() - start),
    });
    return sent;
  }
  const transport: MemberTransport = {
    ...inner,
    http: (pod, port, path, post, ...rest) =>
      record(pod, { http: { port, path, ...(post && { post }) } }, inner.http(pod, port, path, post, ...rest)),
    exec: (pod, container, command, ...rest) =>
      record(pod, { exec: { container, command } }, inner.exec(pod, container, command, ...rest)),
  };
  return { transport, queries };
}
