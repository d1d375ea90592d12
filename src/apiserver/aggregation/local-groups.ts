import type { KubeObject } from '../../schema/object.ts';
import { bootstrap } from '../bootstrap/bootstrap.ts';
import type { BootstrapObject } from '../bootstrap/objects.ts';
import { ownCall } from '../call.ts';
import type { Core } from '../core.ts';
import { GROUP_PRIORITY } from '../discovery/groups.ts';
import { remove } from '../resources/delete.ts';

const RESOURCE = { group: 'apiregistration.k8s.io', version: 'v1', resource: 'apiservices' };
const PREFIX = `${RESOURCE.group}/${RESOURCE.resource}/`;
/**
 * The label on the APIServices that the API server creates for its own API groups. The value is one of:
 * - `onstart`: for a built-in group. The APIService is created at startup and then left to the administrator.
 * - `true`: for a CRD's group. The APIService exists as long as the CRD does.
 */
const MANAGED = 'kube-aggregator.kubernetes.io/automanaged';
const CUSTOM = { groupPriorityMinimum: 1000, versionPriority: 100 };
/** The APIServices whose versionPriority is not the default of 15 (the priority table in pkg/controlplane/apiserver). */
const VERSION_PRIORITY: Readonly<Record<string, number>> = {
  'v1.': 1,
  'v2.autoscaling': 30,
  'v1.flowcontrol.apiserver.k8s.io': 21,
  'v1.resource.k8s.io': 21,
};

/**
 * Builds an APIService for each group version that this server serves itself. Built-in groups are included only if
 * `starting` is true. metrics.k8s.io is excluded, because installing metrics-server creates that APIService.
 */
function localGroups({ kinds }: Core, starting: boolean): readonly BootstrapObject[] {
  const out = new Map<string, BootstrapObject>();
  for (const { definition, custom } of kinds.all()) {
    const { group, version } = definition;
    const builtIn = group === '' ? 18000 : GROUP_PRIORITY[group];
    if (custom === null && (!starting || builtIn === undefined || group === RESOURCE.group)) continue;
    const name = `${version}.${group}`;
    const priority =
      custom !== null ? CUSTOM : { groupPriorityMinimum: builtIn!, versionPriority: VERSION_PRIORITY[name] ?? 15 };
    const metadata = { name, labels: { [MANAGED]: custom === null ? 'onstart' : 'true' } };
    const spec = { ...(group === '' ? {} : { group }), version, ...priority };
    const object = { apiVersion: 'apiregistration.k8s.io/v1', kind: 'APIService', metadata, spec };
    out.set(name, { ...RESOURCE, object });
  }
  return [...out.values()];
}

/** Deletes the auto-managed APIServices whose CRDs no longer exist. */
async function withdrawGroups(core: Core): Promise<void> {
  const kind = core.kinds.find(RESOURCE.group, RESOURCE.version, RESOURCE.resource)!;
  for (const { value } of core.store.list<KubeObject>(PREFIX).entries) {
    const { name = '', uid, labels } = value.metadata;
    const { group = '', version } = value.spec;
    if (labels?.[MANAGED] !== 'true' || core.kinds.hasVersion(group, version)) continue;
    await remove(core, ownCall(kind, '', name), { preconditions: { uid } });
  }
}

/** Maintains an APIService for each locally served group version. Returns a function that stops the maintenance. */
export function announceGroups(core: Core, onError: (error: unknown) => void): () => void {
  let ended = false;
  let waiting = false;
  let last = Promise.resolve();
  const announce = (starting: boolean): void => {
    if (waiting) return;
    waiting = true;
    last = last
      .then(async () => {
        waiting = false;
        if (ended) return;
        await withdrawGroups(core);
        await bootstrap(core, localGroups(core, starting));
      })
      .catch((error) => {
        if (!ended) onError(error);
      });
  };
  announce(true);
  const endChanges = core.kinds.onChange(() => announce(false));
  return () => {
    ended = true;
    endChanges();
  };
}
