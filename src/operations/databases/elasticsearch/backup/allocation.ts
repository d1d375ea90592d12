// A snapshot includes the source's shard allocation restrictions, such as a filter that names the source's nodes, or a
// setting left over from maintenance. In the new cluster, these could make every node reject a shard. The restore of
// that shard would then fail and never be retried, so the restrictions are lifted before the restore.
import type { Api } from './api.ts';

const NODE_FILTERS = ['require', 'include', 'exclude'].flatMap((rule) =>
  ['_id', '_name', '_host', '_ip', '_host_ip', '_publish_ip'].map((attribute) => `${rule}.${attribute}`),
);
const RESTRICTIONS = ['enable', ...NODE_FILTERS];

export const INDEX_RESTRICTIONS: readonly string[] = RESTRICTIONS.map((each) => `index.routing.allocation.${each}`);

const UNRESTRICTED = Object.fromEntries(
  RESTRICTIONS.map((each) => [`cluster.routing.allocation.${each}`, each === 'enable' ? 'all' : '']),
);

type Settings = Readonly<Record<'persistent' | 'transient', Readonly<Record<string, unknown>>>>;

export const clusterSettings = (api: Api): Promise<Settings> =>
  api.call<Settings>('GET', '_cluster/settings?flat_settings=true');

/**
 * Lifts the cluster-wide allocation restrictions for the duration of a restore. The restore brings back the source's
 * persistent settings, so the override uses transient settings, which take precedence.
 */
export const overrideRestrictions = (api: Api): Promise<unknown> =>
  api.call('PUT', '_cluster/settings', { transient: UNRESTRICTED });

/** Clears the transient settings from `overrideRestrictions`, and the persistent restrictions from the snapshot. */
export async function resetRestrictions(api: Api, note: (text: string) => void): Promise<void> {
  const { persistent } = await clusterSettings(api);
  const unset = Object.fromEntries(Object.keys(UNRESTRICTED).map((name) => [name, null]));
  await api.call('PUT', '_cluster/settings', { transient: unset, persistent: unset });
  for (const [name, neutral] of Object.entries(UNRESTRICTED))
    if ((persistent[name] ?? neutral) !== neutral)
      note(`${name} was ${persistent[name]} in the snapshot, and has been reset`);
}
