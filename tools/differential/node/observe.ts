// Runs the cases on one cluster.
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { HttpClient } from '../../../src/client/http.ts';
import { parseKubeconfig } from '../../../src/client/kubeconfig.ts';
import { EVENTS, NAMESPACES, PODS, SERVICE_ACCOUNTS } from '../../../src/client/resources.ts';
import { targetOf } from '../../../src/client/target-of.ts';
import type { KubeObject } from '../../../src/schema/object.ts';
import { type Case, isFinished, type Part, type Report } from './case.ts';
import { eventReport, logReport, normalized, statusReport } from './report.ts';

const namespace = 'differential';
const AT_ONCE = 8;
const DEADLINE_MS = 300_000;
const POLL_MS = 1000;
/** Events are written after the status that they explain. */
const SETTLE_MS = 3000;

/** A finished pod keeps it for a moment. */
const hasSandbox = ({ status }: KubeObject): boolean =>
  status.conditions?.some((one: Part) => one.type === 'PodReadyToStartContainers' && one.status === 'True');

async function eventually<T>(look: () => Promise<T>, isDone: (value: T) => boolean): Promise<T> {
  for (const deadline = performance.now() + DEADLINE_MS; ; await sleep(POLL_MS)) {
    const value = await look();
    if (isDone(value) || performance.now() > deadline) return value;
  }
}

const kubectlOf =
  (kubeconfig: string) =>
  (...args: string[]): Promise<string> =>
    new Promise((resolve) => {
      execFile(
        'kubectl',
        ['--kubeconfig', kubeconfig, '-n', namespace, ...args],
        { timeout: DEADLINE_MS },
        (error, stdout, stderr) => resolve(error === null ? stdout : `exit ${error.code}: ${stdout}${stderr}`),
      );
    });

async function observeCase(client: HttpClient, kubeconfig: string, one: Case): Promise<Report> {
  const { name, objects = [], until: isDue = isFinished } = one;
  const pods = { ...PODS, namespace };
  const kubectl = kubectlOf(kubeconfig);
  for (const object of objects) await client.create({ ...targetOf(object as KubeObject)!, namespace }, object);
  const defaults = { restartPolicy: 'Never', terminationGracePeriodSeconds: 1, enableServiceLinks: false };
  const metadata = { name, labels: { case: name }, ...one.metadata };
  await client.create(pods, { apiVersion: 'v1', kind: 'Pod', metadata, spec: { ...defaults, ...one.spec } });
  let podIp: string | undefined;
  const read = async (): Promise<KubeObject> => {
    const pod = await client.get<KubeObject>(pods, name);
    podIp ??= pod.status.podIP;
    return pod;
  };
  const until = (condition: (pod: KubeObject) => boolean) => eventually(read, condition);
  const timedOut = isDue(await until(isDue)) ? {} : { timeout: 'the pod did not reach the awaited state' };
  const acted = await one.act?.({ name, kubectl, until });
  await until((pod) => !isFinished(pod) || !hasSandbox(pod));
  await sleep(SETTLE_MS);
  const pod = await read();
  const events = await client.list(
    { ...EVENTS, namespace },
    { fieldSelector: `involvedObject.uid=${pod.metadata.uid}` },
  );
  const log = one.ignoreLog ? {} : logReport(await kubectl('logs', name, '-c', 'main'));
  await client.patch(pods, name, 'merge', { metadata: { finalizers: null } });
  // A pod that had a finalizer may be gone already.
  await client.delete(pods, name).catch(() => undefined);
  return normalized({ ...timedOut, ...statusReport(pod), ...eventReport(events.items), ...log, ...acted }, pod, podIp);
}

/** The report of each case, by its name. The namespace `differential` is replaced. */
export async function observe(kubeconfig: string, cases: readonly Case[]): Promise<Record<string, Report>> {
  const client = new HttpClient(await parseKubeconfig(readFileSync(kubeconfig, 'utf8')));
  const reports: Record<string, Report> = {};
  try {
    await kubectlOf(kubeconfig)('delete', 'namespace', namespace, '--ignore-not-found');
    await client.create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    await eventually(
      () => client.list({ ...SERVICE_ACCOUNTS, namespace }),
      ({ items }) => items.length > 0,
    );
    const waiting = cases.values();
    const work = async (): Promise<void> => {
      for (const one of waiting) {
        reports[one.name] = await observeCase(client, kubeconfig, one);
        process.stderr.write(`${Object.keys(reports).length}/${cases.length} ${one.name}\n`);
      }
    };
    await Promise.all(Array.from({ length: AT_ONCE }, work));
    return reports;
  } finally {
    client.close();
  }
}
