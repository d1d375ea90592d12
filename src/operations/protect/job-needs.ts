// What a schedule's Jobs must reach in order to back up a workload.
import { SERVICE_ACCOUNTS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Context } from '../base/context.ts';
import { claimsOfMember, setFacts } from '../base/facts/set-facts.ts';
import { isShared } from '../base/facts/volume-usage.ts';
import type { StatefulSet } from '../base/observed.ts';
import { nullIfMissing, unlessForbidden } from '../base/reads.ts';
import { backupMethodOf } from '../databases/backup-methods.ts';
import { type JobNeeds, memberNames } from '../workload/job-rules.ts';
import { namesNeeded } from '../workload/references.ts';
import { isDeployment } from '../workload/workload.ts';
import type { ProtectFacts } from './plan.ts';

/** So much data should not pass through the API server every night. An almost empty database uses less, log included. */
const LARGE_BYTES = 2 ** 30;

/** The pull Secrets that the pods get from their ServiceAccount. */
export async function accountSecretsOf(
  { client }: Context,
  { metadata, spec }: StatefulSet,
): Promise<readonly string[]> {
  const account = await client
    .get<KubeObject>(
      { ...SERVICE_ACCOUNTS, namespace: metadata.namespace ?? '' },
      spec.template.spec.serviceAccountName || 'default',
    )
    .catch(nullIfMissing)
    .catch(unlessForbidden);
  return (account?.imagePullSecrets ?? []).map(({ name }: { name: string }) => name);
}

function queriedPorts({ profile }: ProtectFacts): readonly number[] {
  const usual = (profile?.observe ?? []).flatMap(({ http }) => http?.port ?? []);
  return [...new Set(usual.flatMap((port) => [port, profile?.connection?.port ?? port]))];
}

/** False if the volumes' usage is unknown. */
function isLarge({ set, world }: ProtectFacts): boolean {
  if (world === undefined) return false;
  const facts = setFacts(set, world);
  return facts.members
    .flatMap(({ name }) => claimsOfMember(facts, name, world))
    .some((claim) => {
      const { namespace, name } = claim.metadata;
      const usage = world.observed.volumeUsage?.find((each) => each.namespace === namespace && each.claim === name);
      return (
        usage !== undefined && !isShared(usage, claim) && usage.capacityBytes - usage.availableBytes >= LARGE_BYTES
      );
    });
}

/** `wantsMovers`: the store or the schedule's settings need movers, or the user allows them. */
export function jobNeedsOf(facts: ProtectFacts, wantsMovers: boolean): JobNeeds {
  const { set, profile, data, login, namedClaims, accountSecrets = [] } = facts;
  const isCopiedFromLeader =
    backupMethodOf(profile)?.fromLeader !== undefined && (data?.profile ?? profile?.name) === profile?.name;
  const hasOtherClaims = (set.spec.volumeClaimTemplates?.length ?? 0) + namedClaims.length > 1;
  const logins = [login?.name, profile?.connection?.secret?.name].flatMap((name) => name ?? []);
  const hasOtherPods = isDeployment(set) || (data?.partners?.length ?? 0) > 0;
  return {
    secrets: [...new Set([...namesNeeded(set).secrets, ...accountSecrets, ...logins])].sort(),
    pods: hasOtherPods ? undefined : memberNames(set),
    ports: queriedPorts(facts),
    movers: wantsMovers || !isCopiedFromLeader || hasOtherClaims || isLarge(facts),
  };
}
