// Gets a renewed certificate served: by the database's own reload, and otherwise by a restart that passes the gates of
// an eviction. A renewal ends only when the new certificate is seen on the wire.
import { parseTime, rfc3339 } from '../../../base/time.ts';
import type { Renewal } from '../../base/data-policy.ts';
import type { Pod } from '../../base/observed.ts';
import type { Reason } from '../../base/reason.ts';
import { tlsDriverOf } from '../../members/certificates/read.ts';
import { type Decision, holdingWith, overrideCommand, switchingOver } from '../decision.ts';
import { about, type Statement, certificates as why } from '../reasons.ts';
import { focusOn, governedMembers, isStopped } from '../sets.ts';
import { leadersOf, type ObjectSnapshot, type PolicySnapshot, reportOf } from '../snapshot.ts';
import { judgeStop } from '../stop.ts';

/** How long a reload gets to show on the wire. */
const RELOAD_MS = 30_000;
/** A kubelet updates a mounted Secret within its sync period and the lifetime of its cache, a minute each. */
const KUBELET_MS = 150_000;

export const isRenewalDue = (snapshot: ObjectSnapshot): boolean =>
  snapshot.status.renewals !== undefined && !snapshot.spec.paused && !isStopped(snapshot);

/** Updates `status.renewals` by what the members present. One that could not be read keeps its entry. */
export function renewalsAfter(snapshot: PolicySnapshot): {
  readonly renewals: readonly Renewal[];
  readonly events: readonly Statement[];
} {
  const { spec, status } = snapshot;
  if (spec.certificates === undefined) return { renewals: [], events: [] };
  const events: Statement[] = [];
  const renewals = governedMembers(snapshot).flatMap(({ name: member }): readonly Renewal[] => {
    const stored = status.renewals?.find((each) => each.member === member);
    const { certificate } = reportOf(member, snapshot) ?? {};
    if (certificate === undefined) return stored === undefined ? [] : [stored];
    const { serial, renewed } = certificate;
    if (renewed !== undefined) return [stored?.serial === renewed.serial ? stored : { member, serial: renewed.serial }];
    if (stored !== undefined) events.push(about(member, why.CertificateServed({ member, serial })));
    return [];
  });
  return { renewals, events };
}

const podOf = ({ member }: Renewal, snapshot: ObjectSnapshot): Pod | null =>
  governedMembers(snapshot).find(({ name }) => name === member)?.pod ?? null;

/** The pods that a renewal may restart, whose claims must therefore be checked. */
export const renewedPods = (snapshot: ObjectSnapshot): readonly Pod[] =>
  (snapshot.status.renewals ?? []).flatMap((renewal) => podOf(renewal, snapshot) ?? []);

/** Why the server must not load the certificate. It would fail its clients, or fail to start. */
function whyUnfit({ member }: Renewal, snapshot: PolicySnapshot): Reason | null {
  const renewed = reportOf(member, snapshot)?.certificate?.renewed;
  if (renewed === undefined) return why.CertificateUnread({ member });
  if (!renewed.isValid) return why.RenewedCertificateNotValid({ member });
  return renewed.hasKey === false ? why.RenewedKeyMismatch({ member }) : null;
}

function whyNoRestart(renewal: Renewal, pod: Pod, snapshot: PolicySnapshot): Reason | null {
  const { member, restartedPod } = renewal;
  if (snapshot.spec.certificates?.restart !== true) return why.CertificateNeedsRestart({ member });
  if (restartedPod !== undefined && restartedPod !== pod.metadata.uid) return why.RestartKeptCertificate({ member });
  const isProven = reportOf(member, snapshot)?.certificate?.renewed?.hasKey === true;
  return isProven || governedMembers(snapshot).length > 1 ? null : why.RenewedKeyUnchecked({ member });
}

function isReloading({ member, since }: Renewal, snapshot: PolicySnapshot): boolean {
  const mayLag = reportOf(member, snapshot)?.certificate?.mayLag === true;
  return since === undefined || snapshot.now - parseTime(since) < (mayLag ? KUBELET_MS : RELOAD_MS);
}

function restart(renewal: Renewal, pod: Pod, decision: Decision, snapshot: PolicySnapshot): Decision {
  const { member } = renewal;
  const verdict = judgeStop(pod, focusOn(member, snapshot), { byController: false, force: false });
  const restarting = about(member, why.RestartingForCertificate({ member }));
  const base: Decision = { ...decision, phase: 'Updating', why: restarting };
  const refusal =
    verdict.kind === 'refused' ? verdict.why : verdict.kind === 'allowed' ? snapshot.nextStart : undefined;
  if (refusal !== undefined) {
    const held = why.CertificateRestartHeld({ member, cause: { ...refusal } });
    return holdingWith(about(member, held, overrideCommand(snapshot, member)), snapshot, decision);
  }
  if (verdict.kind === 'switchover') return switchingOver(verdict.switchover, base);
  if (verdict.kind === 'prepare') return { ...base, action: verdict.action, step: true };
  if (verdict.kind !== 'allowed') return base;
  const { uid = '' } = pod.metadata;
  return {
    ...base,
    permit: verdict.permit,
    step: false,
    overrideUsed: verdict.overrideUsed === true,
    remove: { member, uid },
    renewals: decision.renewals!.map((each) => (each.member === member ? { ...each, restartedPod: uid } : each)),
    events: [...decision.events, restarting],
  };
}

/** Adds the next step of the renewals to a decision. A reload is made at any time, and a restart only when all is quiet. */
export function withRenewals(decision: Decision, snapshot: PolicySnapshot): Decision {
  const { status, spec, profile, override } = snapshot;
  if (!isRenewalDue(snapshot)) return decision;
  const renewals = status.renewals ?? [];
  const fit = renewals.filter((each) => whyUnfit(each, snapshot) === null);
  const canReload = tlsDriverOf(profile?.name ?? '')?.reload !== undefined;
  const reloading = fit.filter((each) => isReloading(each, snapshot));
  const base: Decision = {
    ...decision,
    reload: canReload ? reloading.map(({ member }) => member) : [],
    renewals: renewals.map((each) => (reloading.includes(each) ? { since: rfc3339(snapshot.now), ...each } : each)),
    requeueMs: Math.min(decision.requeueMs ?? spec.observeMs, spec.observeMs),
  };
  const isPreparing = decision.action?.name === 'beforeStop' && decision.phase === 'Waiting';
  if (decision.phase !== 'Settled' && !(isPreparing && decision.permit === undefined)) return base;
  if (reloading[0] !== undefined) {
    const { member } = reloading[0];
    return { ...base, phase: 'Updating', why: about(member, why.ReloadingCertificate({ member })) };
  }
  const leaders = leadersOf(snapshot);
  const leads = ({ member }: Renewal): number => Number(leaders.includes(member));
  const next = renewals.toReversed().toSorted((a, b) => leads(a) - leads(b))[0]!;
  const hold = (reason: Reason): Decision =>
    holdingWith(about(next.member, reason, overrideCommand(snapshot, next.member)), snapshot, base);
  const pod = podOf(next, snapshot);
  if (pod === null) return hold(why.CertificateUnread({ member: next.member }));
  const objection = whyUnfit(next, snapshot) ?? whyNoRestart(next, pod, snapshot);
  return objection === null || override === next.member ? restart(next, pod, base, snapshot) : hold(objection);
}
