// Turns what the API says about a pod into a report that does not depend on the cluster's names, addresses and times.
import type { KubeObject } from '../../../src/schema/object.ts';
import type { Part, Report } from './case.ts';

function stateOf({ waiting, running, terminated }: Part = {}): string {
  if (terminated) return `terminated ${terminated.reason} ${terminated.exitCode}`;
  return running ? 'running' : waiting ? `waiting ${waiting.reason}` : '';
}

export function statusReport({ status }: KubeObject): Report {
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  const conditions = (status.conditions ?? []).map(({ type, status, reason }: Part) =>
    [type, status, reason ?? []].flat().join(' '),
  );
  const entries = [
    ['phase', [status.phase, status.reason ?? []].flat().join(' ')],
    ['message', status.message],
    ['qos', status.qosClass],
    ['conditions', conditions.sort().join(', ')],
    ...containers.flatMap(({ name, state, lastState, restartCount }: Part) => [
      [`${name}.state`, stateOf(state)],
      [`${name}.message`, (state.terminated ?? state.waiting)?.message],
      [`${name}.last`, stateOf(lastState)],
      [`${name}.restarts`, restartCount > 0 && String(restartCount)],
    ]),
  ];
  return Object.fromEntries(entries.filter(([, value]) => value).map(([key, value]) => [`status.${key}`, value]));
}

/** They depend on timing, or on whether the image was on the node. */
const INCIDENTAL = /^(FailedScheduling|Pulling|Pulled)$/;

/** Each reason with its type and messages, whatever their order and count. */
export function eventReport(events: readonly KubeObject[]): Report {
  const messages = new Map<string, Set<string>>();
  for (const { reason, type, message } of events as readonly Part[])
    if (!INCIDENTAL.test(reason))
      messages.set(reason, (messages.get(reason) ?? new Set()).add(`${type}: ${message.trim()}`));
  return Object.fromEntries([...messages].map(([reason, all]) => [`event.${reason}`, [...all].sort().join(' | ')]));
}

/** `name=value` lines; any other line goes under `log`. */
export function logReport(log: string): Report {
  const report: Record<string, string> = {};
  for (const line of log.split('\n').filter((each) => each !== '')) {
    const [, name, value] = /^([\w.-]+)=(.*)$/.exec(line) ?? [];
    if (name === undefined) report.log = [report.log ?? [], line].flat().join('|');
    else report[name] = value!;
  }
  return report;
}

export function normalized(report: Report, { metadata, spec, status }: KubeObject, podIp: string | undefined): Report {
  const literal = (text: string | undefined): RegExp =>
    new RegExp(`\\b${(text ?? '(?!)').replaceAll('.', '[.-]')}\\b`, 'g');
  const replacements: readonly (readonly [RegExp, string])[] = [
    [literal(metadata.uid), 'UID'],
    [literal(podIp ?? status.podIP), 'POD_IP'],
    [literal(spec.nodeName), 'NODE'],
    [/\b10\.\d+\.\d+\.\d+\b/g, 'CLUSTER_IP'],
    [/\b[0-9a-f]{64}\b/g, 'ID'],
    [/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}Z/g, 'TIME'],
    [/bash: line \d+: /g, ''],
  ];
  const entries = Object.entries(report).map(([name, value]) => [
    name,
    replacements.reduce((text, [from, to]) => text.replace(from, to), value),
  ]);
  return Object.fromEntries(entries.sort(([a], [b]) => (a! < b! ? -1 : 1)));
}
