// Only the primary's data is migrated. Another member's volume is superseded only if that member is seen to follow it.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import { claimNames } from '../../base/facts/pod-facts.ts';
import type { MemberFacts, SetDataFacts } from '../../base/member-facts.ts';
import { listed } from '../../base/text.ts';
import { placeOf } from '../../custody/custodian.ts';
import { withStates } from '../../custody/decide.ts';
import { updateLedger } from '../../custody/ledger.ts';
import { flagFor } from '../../custody/risks.ts';
import { isClaimOfAny } from '../../custody/swap/bindings.ts';
import { claimsIn } from '../../custody/swap/rebind.ts';
import { whyRestartLoses } from '../../custody/swap/replica-data.ts';
import type { VolumeSet } from '../../custody/volume-sets/set.ts';
import { volumeNames } from '../../custody/volume-sets/set.ts';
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

/** Those of `claims` on which neither the primary runs, nor a member that is seen to follow it. */
async function withoutFollower(run: Run, source: Source, claims: readonly string[]): Promise<readonly string[]> {
  const others = claims.filter((name) => name !== nameOf(source.claim));
  if (others.length === 0) return [];
  const data = await queryAll(run, source);
  const followers = data.members.filter((each) => follows(each, data, nameOf(source.pod))).map(({ name }) => name);
  const covered = (await podsIn(run.context, run.options.namespace))
    .filter((pod) => followers.includes(nameOf(pod)))
    .flatMap(claimNames);
  return others.filter((name) => !covered.includes(name));
}

const noFollowerOn = (claims: readonly string[]): string =>
  `no member on ${listed(claims)} is seen to follow the primary. Its data is not migrated, so releasing the old volumes will need ${flagFor('only-copy')}`;

/** What `protectOtherData` would warn of now. */
export async function replicaRisks(run: Run, source: Source): Promise<readonly string[]> {
  const own = (await claimsIn(run.context, run.options.namespace)).filter(
    (each) => each.spec.volumeName && isClaimOfAny(source.parts, nameOf(each)),
  );
  const claims = await withoutFollower(run, source, own.map(nameOf));
  return claims.length > 0 ? [noFollowerOn(claims)] : [];
}

/** Call it while the members still run. Keeps the other volumes of `outgoing` from being released without consent. */
export async function protectOtherData(run: Run, source: Source, outgoing: VolumeSet): Promise<void> {
  const { context } = run;
  const own = outgoing.bindings.map(({ claim }) => nameOf(claim));
  const claims = await withoutFollower(run, source, own);
  if (claims.length === 0) return;
  const bindings = outgoing.bindings.filter(({ claim }) => claims.includes(nameOf(claim)));
  await updateLedger(context, placeOf(outgoing), (ledger) => withStates(ledger, volumeNames({ bindings }), 'unique'));
  context.warn('guarded', noFollowerOn(claims));
}
