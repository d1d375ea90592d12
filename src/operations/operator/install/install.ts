import { whyNotReady } from '../../../client/manifests/readiness.ts';
import { JOBS, NAMESPACES } from '../../../client/resources.ts';
import { targetOf } from '../../../client/target-of.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { SCHEDULE_LABEL } from '../../base/backup-schedule.ts';
import { type Context, contextOf, failedTo, type OperationContext, OperationError } from '../../base/context.ts';
import { TO_SERVE } from '../../base/facts/operator.ts';
import { qualifiedBase } from '../../base/images.ts';
import type { Condition } from '../../base/observed.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { listed } from '../../base/text.ts';
import { waitUntil } from '../../changes/wait.ts';
import { CRDS } from '../../crds/index.ts';
import { PACKAGE_REFERENCE } from '../../schedules/loaded-package.ts';
import { WEBHOOK } from '../configuration.ts';
import { type Scope, serves } from '../scope.ts';
import { clusterBinding, isBoundEverywhere, servedScope } from './access.ts';
import { bindingsToKeep, namespacesInUse } from './coverage.ts';
import {
  helmReleaseOf,
  type ImageSource,
  type InstallationRecord,
  RECORD_ANNOTATION,
  readInstallation,
} from './installation.ts';
import { hasPrometheus } from './monitoring.ts';
import { operatorObjects } from './objects.ts';
import { applyObject, deleteObject, describeObject, listOwned, owned } from './owned.ts';
import { packageObjects, readerOf } from './package-objects.ts';
import { type InstallRequest, planInstallation } from './plan.ts';
import { type OperatorStatus, statusOf } from './status.ts';
import { type OperatorValues, resolveValues, scopeFor, servesAll } from './values.ts';

const TIMEOUT_MS = 5 * 60_000;
/**
 * These kinds are applied last, because a binding needs its role, and the operator needs all other objects when it
 * starts.
 */
const APPLIED_LAST = [
  ...['ClusterRoleBinding', 'RoleBinding'],
  ...['ValidatingWebhookConfiguration', 'MutatingWebhookConfiguration', 'Deployment'],
];

/**
 * Supplies Perdure's npm package when the operator is installed on a plain Node.js image (`baseImage`). The caller
 * implements this, because code in src/operations does not read the package's files or contact registries.
 */
export interface PackageSupplier {
  /** A tar archive with the package and its dependencies in `usr/local/lib/node_modules/perdure`. */
  archive(): Buffer;
  /** Assembles and pushes the image, and returns the name by which the nodes pull it. */
  push(source: ImageSource): Promise<string>;
}

export interface InstallOptions extends InstallRequest {
  readonly supplier?: PackageSupplier | undefined;
  /** How long to wait for the operator. Default: 5 minutes. */
  readonly timeoutMs?: number | undefined;
}

interface Code {
  readonly image: string;
  readonly reference?: string;
  readonly objects: readonly KubeObject[];
}

const step = ({ report }: Context, name: string, description: string): void =>
  report({ kind: 'step', step: name, description });

async function codeFor(context: Context, record: InstallationRecord, supplier?: PackageSupplier): Promise<Code> {
  const { image = '', baseImage, push } = record.source;
  if (baseImage === undefined) return { image, objects: [] };
  if (supplier === undefined) throw new OperationError('a source with baseImage needs the option supplier');
  if (push === undefined) {
    step(context, 'pack', 'pack Perdure for ConfigMaps');
    return { image: qualifiedBase(baseImage), ...packageObjects(record.namespace, supplier.archive()) };
  }
  step(context, 'push', `assemble an image from ${baseImage}, and push it to ${push}`);
  return {
    image: await supplier.push(record.source).catch(failedTo(context, 'the image was not pushed')),
    objects: [],
  };
}

async function applyCrds(context: Context, options: InstallOptions): Promise<void> {
  step(context, 'crds', 'apply the CRDs');
  const read = (crd: KubeObject): Promise<KubeObject> => context.client.get(targetOf(crd)!, crd.metadata.name ?? '');
  for (const crd of CRDS) {
    const release = helmReleaseOf(await read(crd).catch(nullIfMissing));
    if (release !== undefined)
      context.note(`updating CRDs that came with the Helm release ${release}; --set definitions=false leaves them`);
    await applyObject(context, crd);
  }
  await waitUntil({ context, options }, 'the CRDs are served', async () => {
    const waiting = (await Promise.all(CRDS.map(read))).find((crd) => whyNotReady(crd) !== null);
    return waiting === undefined ? null : `${waiting.metadata.name} is not established`;
  });
}

/**
 * Finds the Perdure packages that unfinished backup Jobs use. These packages must be kept, because a retried Job pod
 * downloads its package again.
 */
async function packagesInUse({ client }: Context): Promise<readonly string[]> {
  const { items } = await client.list<KubeObject>(JOBS, { labelSelector: SCHEDULE_LABEL });
  const hasEnded = ({ type, status }: Condition): boolean => ['Complete', 'Failed'].includes(type) && status === 'True';
  return items
    .filter(({ status }) => !status?.conditions?.some(hasEnded))
    .flatMap(({ spec }): readonly string[] => spec.template.spec.containers[0].command ?? [])
    .filter((word) => PACKAGE_REFERENCE.test(word))
    .map(readerOf);
}

async function prune(context: Context, wanted: readonly KubeObject[]): Promise<void> {
  const names = wanted.map(describeObject);
  const inUse = await packagesInUse(context);
  for (const object of await listOwned(context.client))
    if (!names.includes(describeObject(object)) && !inUse.some((name) => object.metadata.name?.startsWith(name)))
      await deleteObject(context, object);
}

async function adviseOnScope(
  context: Context,
  record: InstallationRecord,
  values: OperatorValues,
  served: Scope,
): Promise<void> {
  if (servesAll(values) && record.values.allNamespaces !== true)
    context.warn(
      'next-step',
      'the operator may still change workloads and run commands in all namespaces. To limit it to those that have a DataPolicy or BackupSchedule, run "perdure operator upgrade --set allNamespaces=false"',
    );
  const unserved = (await namespacesInUse(context.client)).filter((name) => !serves(served, name));
  if (unserved.length > 0)
    context.warn(
      'next-step',
      `the operator does not serve ${listed(unserved)}, so the DataPolicies and BackupSchedules there do not work yet. ${TO_SERVE}`,
    );
}

async function converge(verb: 'install' | 'upgrade', given: InstallOptions, context: Context): Promise<OperatorStatus> {
  const options = { ...given, timeoutMs: given.timeoutMs ?? TIMEOUT_MS };
  const { client } = context;
  const found = await readInstallation(client).catch(failedTo(context, 'cannot query the cluster'));
  const record = planInstallation(verb, options, found);
  const { namespace } = record;
  const values = resolveValues(record.values, {
    isBoundEverywhere: await isBoundEverywhere(client),
    hasPrometheus: await hasPrometheus(client),
  });
  const exists = async (name: string): Promise<boolean> =>
    (await client.get(NAMESPACES, name).catch(nullIfMissing)) !== null;
  for (const name of values.namespaces)
    if (name !== namespace && !(await exists(name)))
      throw new OperationError(`namespace ${name} does not exist. Create it, or remove it from the value namespaces`);
  const kept = await bindingsToKeep(client, namespace, values);
  const code = await codeFor(context, record, options.supplier);
  const objects = [
    ...code.objects,
    ...operatorObjects({ namespace, values, ...code, packageReference: code.reference }),
  ]
    .map(owned)
    .sort((a, b) => APPLIED_LAST.indexOf(a.kind) - APPLIED_LAST.indexOf(b.kind));
  const role = objects.find(({ kind, metadata }) => kind === 'ClusterRole' && metadata.name === WEBHOOK)!;
  if (!(await exists(namespace)))
    await applyObject(context, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  // Dry-run the Deployment first, so that values that make it invalid are never saved in the installation record.
  await applyObject(context, objects.at(-1)!, true);
  const annotations = { [RECORD_ANNOTATION]: JSON.stringify(record) };
  await applyObject(context, { ...role, metadata: { ...role.metadata, annotations } });
  if (values.definitions) await applyCrds(context, options);
  step(context, 'apply', `apply the operator in namespace ${namespace}`);
  for (const object of objects) if (object !== role) await applyObject(context, object);
  for (const object of kept) await applyObject(context, object);
  // An obsolete NetworkPolicy may be what keeps the operator from becoming ready.
  if (!values.networkPolicy.enabled)
    for (const object of await listOwned(client))
      if (object.kind === 'NetworkPolicy') await deleteObject(context, object);
  step(context, 'wait', 'wait until the webhook answers');
  let status: OperatorStatus | undefined;
  await waitUntil({ context, options }, 'the operator is ready', async () => {
    status = await statusOf(context, { by: 'perdure', ...record });
    return status.problems[0]?.message ?? null;
  });
  // Delete obsolete objects last. The old operator pods were serving until now, and may have needed the old package and
  // permissions.
  await prune(context, objects);
  // One that came with manifests lacks the label by which `prune` finds objects.
  if (!servesAll(values)) await deleteObject(context, clusterBinding(namespace));
  // A binding that was just deleted may have counted.
  const served = await servedScope(client, namespace, scopeFor(values));
  await adviseOnScope(context, record, values, served);
  return { ...status!, ...served };
}

/**
 * Installs the CRDs and the operator, and resolves once its webhook answers. Calling it again finishes an interrupted call.
 * @example await installOperator({ version: '0.3.0', source: { image: 'registry.example.com/perdure:0.3.0' } }, { client });
 * @throws OperationError
 */
export const installOperator = (options: InstallOptions, given: OperationContext): Promise<OperatorStatus> =>
  converge('install', options, contextOf(given));

/** Like `installOperator`, for an installation that exists and may have another version. @throws OperationError */
export const upgradeOperator = (options: InstallOptions, given: OperationContext): Promise<OperatorStatus> =>
  converge('upgrade', options, contextOf(given));
