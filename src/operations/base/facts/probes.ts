import { deepEqual } from '../../../base/json.ts';
import type { Container, Pod, Probe } from '../observed.ts';
import { bounded } from '../quote.ts';
import type { World } from '../world.ts';

/** Probe commands are shortened to this length, which is enough to recognise a script. */
const MAX_COMMAND_LENGTH = 160;

/** A probe's handler: `GET :8080/ready`, `tcp :5432`, `exec pg_isready`, `grpc :9090`. */
export function probeHandler({ httpGet, tcpSocket, exec, grpc }: Probe, world: World): string {
  if (httpGet !== undefined)
    return world.quoteInline(`GET ${httpGet.host ?? ''}:${httpGet.port}${httpGet.path ?? '/'}`);
  if (tcpSocket !== undefined) return `tcp ${tcpSocket.host ?? ''}:${tcpSocket.port}`;
  if (grpc !== undefined) return `grpc :${grpc.port}`;
  return `exec ${bounded(world.quoteInline((exec?.command ?? []).join(' ')), MAX_COMMAND_LENGTH)}`;
}

/** The result of a failed probe, from the message of its event. */
export const probeOutput = (message: string): string =>
  message.replace(/^(Readiness|Liveness|Startup) probe (failed|errored and resulted in unknown state): ?/, '');

/** The kubelet's messages for a probe that exceeded its timeoutSeconds. */
const TIMED_OUT = /context deadline exceeded|i\/o timeout|timed out|timeout/i;

const timedOut = (message: string): boolean =>
  TIMED_OUT.test(message) && !/connection refused|statuscode/.test(message);

/** The kubelet killed the container because its liveness or startup probe failed. */
export function killedByProbe(pod: Pod, container: string, world: World, probe = 'liveness|startup'): boolean {
  const { namespace, name, uid } = pod.metadata;
  const text = new RegExp(`^Container ${container} failed (${probe}) probe`);
  return world
    .events('Pod', namespace, name, uid)
    .some(({ reason, message }) => reason === 'Killing' && text.test(message));
}

const PROBES = { livenessProbe: 'Liveness', readinessProbe: 'Readiness', startupProbe: 'Startup' } as const;
type ProbeField = keyof typeof PROBES;

/** The factor by which a fix raises a timeout that was too short. */
const TIMEOUT_FACTOR = 5;

const handlerOf = ({ exec, httpGet, tcpSocket, grpc }: Probe): object => ({ exec, httpGet, tcpSocket, grpc });

/**
 * Returns the container's probes that need a longer timeout. A probe qualifies if it has timed out. Another probe that
 * runs the same check qualifies too, unless its timeout is already longer.
 */
export function timedOutProbes(pod: Pod, container: Container, world: World): readonly ProbeField[] {
  const { namespace, name, uid } = pod.metadata;
  const events = world
    .events('Pod', namespace, name, uid)
    .filter(
      ({ reason, event }) =>
        reason === 'Unhealthy' && event.involvedObject.fieldPath?.endsWith(`{${container.name}}`) !== false,
    );
  const fields = (Object.keys(PROBES) as ProbeField[]).filter((field) => container[field] !== undefined);
  const failed = fields.filter((field) =>
    events.some(({ message }) => message.startsWith(PROBES[field]) && timedOut(message)),
  );
  return fields.filter((field) =>
    failed.some((other) => {
      const [mine, theirs] = [container[field]!, container[other]!];
      return (
        deepEqual(handlerOf(mine), handlerOf(theirs)) && (mine.timeoutSeconds ?? 1) <= (theirs.timeoutSeconds ?? 1)
      );
    }),
  );
}

/** Returns a pod spec patch that raises the timeout of these probes. `seconds` is the new timeout. */
export function longerTimeouts(
  container: Container,
  fields: readonly ProbeField[],
): { readonly spec: object; readonly seconds: number } {
  const seconds = TIMEOUT_FACTOR * Math.max(...fields.map((field) => container[field]?.timeoutSeconds ?? 1));
  const probes = Object.fromEntries(fields.map((field) => [field, { timeoutSeconds: seconds }]));
  return { spec: { containers: [{ name: container.name, ...probes }] }, seconds };
}
