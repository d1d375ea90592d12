// Only the primary's data is migrated. Another member's volume is superseded only if that member is seen to follow it.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import { claimNames } from '../../base/facts/pod-facts.ts';
import type { MemberFacts, SetDataFacts } from '../../base/member-facts.ts';
import { listed } from '../../base/text.ts';
import { placeOf } from '../../custody/custodian.ts';
import { withStates } from '../../custody/decide.ts';
import { updateLedger } from '../../custody/ledger.ts';
import { flagFor } from '../../custody/risks.ts';
import { whyRestartLoses } from '../../custody/swap/replica-data.ts';
import { type VolumeSet, volumeNames } from '../../custody/swap/volume-set.ts';
import { whyUnique } from '../../members/health.ts';
import { whyDiverged } from '../../members/lineage.ts';
import { isOtherComponent } from '../../members/partners.ts';
import { clusterAccess } from '../../workload/cluster-access.ts';
import { relatedSets } from '../../workload/database.ts';
import { nameOf } from '../../workload/objects.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { isDeployment } from '../../workload/workload.ts';
import type { Run } from '../change.ts';
import { isReplicaSet, type Source } from './source.ts';

/** Queries every workload of the source's chart. One with a leader of its own may be a promoted replica, so it counts too. */
export async function queryAll({ context, options }: Run, { set, profile, parts }: Source): Promise<SetDataFacts> {
  const related = isDeployment(set) ? [] : await relatedSets(context, options.namespace, nameOf(set));
  const isPart = (each: StatefulSet): boolean => parts.some(({ workload }) => nameOf(workload) === nameOf(each));
  const others = related.filter((each) => isPart(each) || (isReplicaSet(set) && isOtherComponent(each, set)));
  return clusterAccess(context, set, profile, others).facts();
}

/** Why a member that answers may have data that the primary lacks. */
export function whyOwnData(member: MemberFacts, data: SetDataFacts, primary: string): string | undefined {
  if (member.name === primary) return undefined;
  if (member.role === 'leader') return `${member.name} is a primary too, and may have writes that ${primary} lacks`;
  return (
    whyDiverged(member, data)?.message ??
    whyRestartLoses(member) ??
    (member.soleCopies?.known ? whyUnique(member)?.message : undefined)
  );
}

export function follows(member: MemberFacts, data: SetDataFacts, primary: string): boolean {
  const { role, link, soleCopies } = member;
  if (soleCopies?.known === false) return false;
  const isLinked = link?.known === true && link.value.receiving && link.value.applying && !link.value.delayed;
  return role === 'follower' && isLinked && whyOwnData(member, data, primary) === undefined;
}

/** Call it while the members still run. Keeps the other volumes of `outgoing` from being released without consent. */
export async function protectOtherData(run: Run, source: Source, outgoing: VolumeSet): Promise<void> {
  const { context } = run;
  const others = outgoing.bindings.filter(({ claim }) => nameOf(claim) !== nameOf(source.claim));
  if (others.length === 0) return;
  const data = await queryAll(run, source);
  const followers = data.members.filter((each) => follows(each, data, nameOf(source.pod))).map(({ name }) => name);
  const covered = (await podsIn(context, outgoing.namespace))
    .filter((pod) => followers.includes(nameOf(pod)))
    .flatMap(claimNames);
  const bindings = others.filter(({ claim }) => !covered.includes(nameOf(claim)));
  if (bindings.length === 0) return;
  await updateLedger(context, placeOf(outgoing), (ledger) => withStates(ledger, volumeNames({ bindings }), 'unique'));
  context.warn(
    `no member on ${listed(bindings.map(({ claim }) => nameOf(claim)))} is seen to follow the primary, so releasing the old volumes will need ${flagFor('only-copy')}`,
  );
}
