import { deepEqual } from '../../../base/json.ts';
import type { Container, Pod, Probe } from '../observed.ts';
import { shortened } from '../text.ts';
import type { World } from '../world.ts';

/** What a probe asks: `GET :8080/ready`, `tcp :5432`, `exec pg_isready`, `grpc :9090`. */
export function probeText({ httpGet, tcpSocket, exec, grpc }: Probe): string {
  if (httpGet !== undefined) return `GET ${httpGet.host ?? ''}:${httpGet.port}${httpGet.path ?? '/'}`;
  if (tcpSocket !== undefined) return `tcp ${tcpSocket.host ?? ''}:${tcpSocket.port}`;
  if (grpc !== undefined) return `grpc :${grpc.port}`;
  return `exec ${shortened((exec?.command ?? []).join(' '), 60)}`;
}

const IN_TIME = 'gets no answer in time';

interface ProbeFailure {
  /** `answers 503`, `gets no connection`, `fails`. */
  readonly does: string;
  /** The output of a command, behind a colon; empty when `does` says it all. */
  readonly output: string;
}

/** What a failed probe got, from the text of its event. */
export function probeFailure(message: string): ProbeFailure {
  const text = message.replace(
    /^(Readiness|Liveness|Startup) probe (failed|errored and resulted in unknown state): /,
    '',
  );
  const status = /HTTP probe failed with statuscode: (\d+)/.exec(text);
  if (status !== null) return { does: `answers ${status[1]}`, output: '' };
  if (/connection refused/.test(text)) return { does: 'gets no connection (refused)', output: '' };
  if (/context deadline exceeded|i\/o timeout|timed out|timeout/i.test(text)) return { does: IN_TIME, output: '' };
  return { does: 'fails', output: text.trim() === '' ? '' : `: ${shortened(text, 100)}` };
}

/** Its liveness or startup probe killed the container; causes of their own tell about it. */
export function killedByProbe(pod: Pod, container: string, world: World): boolean {
  const { namespace, name, uid } = pod.metadata;
  const text = new RegExp(`^Container ${container} failed (liveness|startup) probe`);
  return world
    .events('Pod', namespace, name, uid)
    .some(({ reason, message }) => reason === 'Killing' && text.test(message));
}

const PROBES = { livenessProbe: 'Liveness', readinessProbe: 'Readiness', startupProbe: 'Startup' } as const;
type ProbeField = keyof typeof PROBES;

/** Times the timeout that was too short; an answer that takes longer is no answer. */
const MORE_TIME = 5;

const handlerOf = ({ exec, httpGet, tcpSocket, grpc }: Probe): object => ({ exec, httpGet, tcpSocket, grpc });

/** Probes of a container that were cut off by their own timeoutSeconds, and those that ask the same in as short a time. */
export function hastyProbes(pod: Pod, container: Container, world: World): readonly ProbeField[] {
  const { namespace, name, uid } = pod.metadata;
  const events = world.events('Pod', namespace, name, uid).filter(({ reason }) => reason === 'Unhealthy');
  const fields = (Object.keys(PROBES) as ProbeField[]).filter((field) => container[field] !== undefined);
  const hasty = fields.filter((field) =>
    events.some(({ message }) => message.startsWith(PROBES[field]) && probeFailure(message).does === IN_TIME),
  );
  return fields.filter((field) =>
    hasty.some((other) => {
      const [mine, theirs] = [container[field]!, container[other]!];
      return (
        deepEqual(handlerOf(mine), handlerOf(theirs)) && (mine.timeoutSeconds ?? 1) <= (theirs.timeoutSeconds ?? 1)
      );
    }),
  );
}

/** A pod spec that gives these probes the time they lack, and how much that is. */
export function patientProbes(
  container: Container,
  fields: readonly ProbeField[],
): { readonly spec: object; readonly seconds: number } {
  const seconds = MORE_TIME * Math.max(...fields.map((field) => container[field]?.timeoutSeconds ?? 1));
  const probes = Object.fromEntries(fields.map((field) => [field, { timeoutSeconds: seconds }]));
  return { spec: { containers: [{ name: container.name, ...probes }] }, seconds };
}
