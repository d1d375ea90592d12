// Converts the database's own verdicts on its members into DataPolicy reasons.
import type { DatabaseVerdict, MemberFacts } from '../base/member-facts.ts';
import { type Reason, reasons } from '../base/reason.ts';
import { detail, shortened } from '../base/text.ts';

/** `cause` is the database's reason, with its own code and parameters. */
type Caused = { cause?: { reason: string; params: Reason['params']; message: string } };

export const verdicts = reasons({
  MemberUnhealthy: (p: Caused & { member: string }) => `${p.member} is not healthy${detail(p.cause?.message)}`,
  MemberRecovering: (p: Caused & { member: string }) => `${p.member} is recovering${detail(p.cause?.message)}`,
  StopUnsafe: (p: Caused) => p.cause?.message ?? 'the database reports that it may not stop',
  StopUnknown: (p: { error?: string }) => `whether it may stop is unknown${detail(p.error)}`,
  LeaveUnsafe: (p: Caused) => p.cause?.message ?? 'the database reports that it may not leave',
  LeaveUnknown: (p: { error?: string }) => `whether the others have all its data is unknown${detail(p.error)}`,
});

export const causeOf = ({ why }: { readonly why?: Reason | undefined }): Caused =>
  why === undefined ? {} : { cause: { ...why, message: shortened(why.message, 500) } };

export const errorOf = (report: MemberFacts | undefined): { error?: string } =>
  report?.silent === undefined ? {} : { error: shortened(report.silent) };

const objection = (verdict: DatabaseVerdict | undefined, why: (params: Caused) => Reason): Reason | null =>
  verdict?.value === false ? why(causeOf(verdict)) : null;

export const whyRecovering = ({ name: member, recovering }: MemberFacts): Reason | null =>
  recovering?.value === true ? verdicts.MemberRecovering({ member, ...causeOf(recovering) }) : null;

/**
 * Why the database itself considers a member recovering or unhealthy. Like the other `objectionTo…` functions, this
 * returns null both for a favourable verdict and for a missing one.
 */
export const objectionToHealth = (report: MemberFacts): Reason | null =>
  whyRecovering(report) ??
  objection(report.healthy, (cause) => verdicts.MemberUnhealthy({ member: report.name, ...cause }));

export const objectionToStop = (report: MemberFacts): Reason | null =>
  whyRecovering(report) ?? objection(report.mayStop, verdicts.StopUnsafe);

export const objectionToLeave = ({ mayLeave }: MemberFacts): Reason | null => objection(mayLeave, verdicts.LeaveUnsafe);

/** Whether the member is known to be running. */
export const responds = (report: MemberFacts | undefined): boolean =>
  report !== undefined &&
  (report.role !== null || report.learner === true || (report.healthy !== undefined && report.silent === undefined));
