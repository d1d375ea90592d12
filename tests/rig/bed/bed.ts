import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { HttpClient } from '../../../src/client/http.ts';
import { parseKubeconfig } from '../../../src/client/kubeconfig.ts';
import { startCli } from '../cli.ts';
import { Kube } from '../kubectl.ts';
import { root } from '../paths.ts';
import { run, stdoutOf } from '../process.ts';

if (process.env.PERDURE_BED_STATE === undefined) throw new Error('run these tests with "npm run test:cluster"');

export const state = process.env.PERDURE_BED_STATE;
export const kubeconfig = join(state, 'admin.conf');
/** For polling, which costs too much CPU with kubectl. */
export const client = new HttpClient(await parseKubeconfig(readFileSync(kubeconfig, 'utf8')));
export const kubeIn = (namespace: string) => new Kube({ version: 'bed', path: 'kubectl' }, kubeconfig, namespace);
export const cluster = kubeIn('');

export const bed = (...args: string[]) => run(join(root, 'tools/cluster/bed.sh'), ...args);

export const deleteNamespace = (name: string) => cluster.ok(['delete', 'namespace', name, '--ignore-not-found']);

/** An empty namespace, also on a bed that an interrupted run left behind. */
export async function newNamespace(name: string) {
  await deleteNamespace(name);
  await cluster.ok(['create', 'namespace', name]);
  const kube = kubeIn(name);
  await kube.ok(['wait', '--for=create', 'serviceaccount/default', '--timeout=2m']);
  return kube;
}

/** Removes all that `perdure operator install` and `protect` have created, together with these namespaces. */
export async function removeOperatorAnd(namespaces: readonly string[]): Promise<void> {
  const kinds = 'validatingwebhookconfigurations,mutatingwebhookconfigurations,validatingadmissionpolicies';
  const more = 'validatingadmissionpolicybindings,clusterroles,clusterrolebindings,priorityclasses';
  await cluster.ok(['delete', `${kinds},${more}`, '-l', 'app.kubernetes.io/part-of=perdure-operator']);
  await Promise.all(['perdure', ...namespaces].map(deleteNamespace));
  const crds = (await cluster.ok(['get', 'crds', '-o', 'name'])).match(/\S+\.perdure\.dev/g) ?? [];
  if (crds.length > 0) await cluster.ok(['delete', ...crds]);
}

/** Has no timeout, because backups on the bed can be slow. */
export const perdureOk = (...args: string[]) => stdoutOf(startCli(args));
