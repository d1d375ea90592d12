// A replica that was scaled away keeps its replication login on its claim, where no rotation reaches it.
import { ENGINES } from '../../accounts/engines.ts';
import type { Report } from '../../accounts/reports.ts';
import { isSameKey, readSources, settingOf, valuesIn } from '../../accounts/sources.ts';
import type { SetFacts } from '../../base/facts/set-facts.ts';
import { listed } from '../../base/text.ts';
import { accepts, flagFor } from '../../custody/risks.ts';
import { claimsIn } from '../../custody/swap/rebind.ts';
import { isClaimOf } from '../../workload/claims.ts';
import { nameOf } from '../../workload/objects.ts';
import { templateNames } from '../../workload/volumes.ts';
import type { Run } from '../change.ts';
import type { Rotation } from './record.ts';

const REPLICATION_PASSWORD = /^\w*REPL\w*PASSWORD$/;

const isLeftOver = ({ set, members }: SetFacts, claim: string): boolean =>
  templateNames(set).some(
    (template) => isClaimOf(set, template, claim) && members.every(({ name }) => claim !== `${template}-${name}`),
  );

/** A running replica shows which account replicas use. Without one, the manifests name it, or it may be the administrator. */
async function mayReplicate(
  run: Run,
  rotation: Rotation,
  all: readonly SetFacts[],
  reports: readonly Report[],
): Promise<boolean> {
  if (reports.some(({ isWritable }) => !isWritable)) return reports.some(({ follows }) => follows);
  const sets = all.map(({ set }) => set);
  const sources = await readSources(run.context, run.options.namespace, sets);
  const declared = sets
    .flatMap(({ spec: { template } }) => template.spec.containers.map((each) => valuesIn(each, template.spec, sources)))
    .flatMap((values) =>
      [...values.keys()]
        .map((name) => name.replace(/_FILE$/, ''))
        .filter((name) => REPLICATION_PASSWORD.test(name))
        .map((name) => settingOf(values, name)?.secret),
    );
  return declared.length === 0 ? rotation.isAdmin : declared.some((secret) => isSameKey(secret, rotation.secret));
}

export async function whyAbsentMemberObjects(
  run: Run,
  rotation: Rotation,
  all: readonly SetFacts[],
  reports: readonly Report[],
): Promise<string | undefined> {
  const isMonitored = rotation.monitors !== undefined;
  const storesLogin = isMonitored || ENGINES.get(rotation.profile)?.storesReplicationLogin;
  if (!storesLogin || accepts(run.options, 'absent-members')) return undefined;
  const left = (await claimsIn(run.context, run.options.namespace))
    .filter(({ metadata, spec }) => spec.volumeName && !metadata.deletionTimestamp)
    .map(nameOf)
    .filter((claim) => all.some((facts) => isLeftOver(facts, claim)));
  if (left.length > 0 && isMonitored)
    return `a scale-down has left ${listed(left)}, where a configuration file may have the present password. After a scale-up, that member could not log in to the others. Scale up first, or pass ${flagFor('absent-members')}`;
  if (left.length === 0 || !(await mayReplicate(run, rotation, all, reports))) return undefined;
  return `a scale-down has left ${listed(left)}, where a replica may have stored the present password of ${rotation.user}. After a scale-up, it would serve old data and never catch up. Scale up first, or pass ${flagFor('absent-members')}`;
}
