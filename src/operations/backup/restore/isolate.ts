// A restore test starts a temporary copy of a workload, which must not disturb the original (its source). Two steps see
// to that: `isolate` runs before any container of the workload starts, and `stopBackgroundWork` before the database
// starts.

import { CONFIG_MAPS, NETWORK_POLICIES, SECRETS, SERVICES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, failedTo, OperationError } from '../../base/context.ts';
import { nullIfMissing, unlessForbidden } from '../../base/reads.ts';
import { listed } from '../../base/text.ts';
import { deleteObject } from '../../custody/effects.ts';
import { underLock } from '../../custody/permits.ts';
import type { DataProfile } from '../../members/index.ts';
import { namesNeeded } from '../../workload/references.ts';
import { referenceTo } from '../../workload/workload.ts';
import { isMetadataStore } from '../joint.ts';
import { reportedEnforcement } from './fence/enforcement.ts';
import { databaseOnly, ISOLATION } from './isolation.ts';
import { loaderOf, locationsOf } from './load.ts';
import { offline } from './offline.ts';
import { sourceAddresses } from './peers.ts';
import { type Enforcement, probeEnforcement } from './probe.ts';
import type { DatabaseRun, Run } from './run.ts';

/**
 * Finds out whether the test's NetworkPolicy blocks traffic, by trying a connection that it forbids.
 *
 * The attempt is skipped if the nodes report whether they enforce policies, and the namespace has no other egress
 * policy. Policies are additive, so another policy could let the traffic through even where policies are enforced.
 */
async function enforcementFor(run: Run): Promise<Enforcement> {
  const { context, target } = run;
  const list = await context.client
    .list<KubeObject>({ ...NETWORK_POLICIES, namespace: target.namespace })
    .catch(unlessForbidden);
  if (list === null) return { is: 'unknown', why: 'the other NetworkPolicies of its namespace may not be listed' };
  const others = list.items.flatMap(({ metadata: { name = '' }, spec }) =>
    spec.egress?.length > 0 && !name.startsWith(ISOLATION) ? name : [],
  );
  if (others.length === 0) return (await reportedEnforcement(context)) ?? probeEnforcement(run);
  context.warn('next-step', `the test may also reach whatever NetworkPolicy ${listed(others)} allows`);
  return probeEnforcement(run);
}

const resourceFor = (kind: string | undefined) => (kind === 'Secret' ? SECRETS : CONFIG_MAPS);

/**
 * Reads the ConfigMaps and Secrets that this workload uses but that were restored with another workload of the same
 * application.
 */
async function otherConfiguration(
  { client }: Context,
  { namespace, set, peers }: Run['target'],
): Promise<readonly KubeObject[]> {
  const { configMaps, secrets } = namesNeeded(set);
  const used = peers.filter(
    ({ kind, metadata: { name = '' } }) =>
      (kind === 'Secret' && secrets.has(name)) || (kind === 'ConfigMap' && configMaps.has(name)),
  );
  return Promise.all(
    used.map(({ kind, metadata }) => client.get<KubeObject>({ ...resourceFor(kind), namespace }, metadata.name ?? '')),
  );
}

async function takeOffline({ context, target, stored }: Run, profile: DataProfile, because: string): Promise<void> {
  const { client, warn } = context;
  const { namespace, objects } = target;
  const alone = databaseOnly(target.set, profile);
  const from = stored.backup.metadata.namespace;
  const configuration = [...objects, ...(await otherConfiguration(context, target))];
  const { set, changed, keepsDns } = offline(alone.set, configuration, profile, from);
  const services = target.peers.filter(({ kind }) => kind === 'Service');
  const strays = sourceAddresses([set, ...configuration, ...services], {
    from,
    to: namespace,
  });
  if (keepsDns && strays.length > 0)
    throw new OperationError(`${referenceTo(set)} cannot be tested, because ${because}, and ${listed(strays)}`);
  for (const { kind, metadata, data } of changed)
    await client.patch({ ...resourceFor(kind), namespace }, metadata.name ?? '', 'merge', { data });
  for (const { kind, metadata, spec } of [...objects, ...target.peers])
    if (kind === 'Service' && spec.type === 'ExternalName') {
      const service = await client.get({ ...SERVICES, namespace }, metadata.name ?? '').catch(nullIfMissing);
      if (service !== null) await deleteObject(context, { ...SERVICES, namespace }, service, underLock(context));
    }
  target.set = set;
  const without = [...alone.removed, ...(keepsDns ? [] : ['DNS']), "other namespaces' addresses"];
  warn(
    'fallback',
    `only the database of ${referenceTo(set)} starts, without ${listed(without, 10)}, because ${because}`,
  );
  const running = [
    'the database',
    ...(set.spec.template.spec.initContainers ?? []).map(({ name }) => `init container ${name}`),
  ];
  warn(
    'fallback',
    `the test cannot rule out connections from ${listed(running, 10)} to ${keepsDns ? 'a host name, or to ' : ''}an IP address that is public, IPv6, or not in the backup's manifests`,
  );
}

/**
 * Keeps the copy from reaching its source. If the test's NetworkPolicy is known to be enforced, nothing more is needed.
 * Otherwise the test is restricted:
 * - With a database-native backup, the database starts with the addresses of other hosts removed.
 * - With a volume backup, the workload is not started, and only its files are checked.
 */
export async function isolate(run: Run): Promise<void> {
  const { context, target } = run;
  const enforcement = await enforcementFor(run);
  if (enforcement.is === 'enforced') return;
  if (enforcement.is === 'unknown')
    context.warn('fallback', `the test could not find out whether NetworkPolicies are enforced: ${enforcement.why}`);
  const because =
    enforcement.is === 'unknown'
      ? 'the cluster may not enforce NetworkPolicies'
      : "the cluster does not enforce the test's NetworkPolicy";
  const isDatabase = target.commands !== undefined || isMetadataStore(run.stored.backup);
  if (isDatabase && target.profile !== undefined) return takeOffline(run, target.profile, because);
  target.staysStopped = because;
  context.warn(
    'fallback',
    `${referenceTo(target.set)} is not started, because ${because}. If it cannot reach its source, pass --source-is-gone`,
  );
}

export async function stopBackgroundWork(run: DatabaseRun): Promise<void> {
  await loaderOf(run)
    .run(run.target.quiet!.command!, locationsOf(run))
    .catch(failedTo(run.context, "the database's scheduled jobs could not be turned off"));
}
