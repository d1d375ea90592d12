// A member may hold acknowledged writes only in memory, and count on saving them at SIGTERM. The kubelet cuts that save
// off at the end of the grace period. So Perdure saves such a member first, and checks how it stopped.
import { type Context, OperationError } from '../base/context.ts';
import { containersOf } from '../base/facts/pod-facts.ts';
import type { MemberFacts } from '../base/member-facts.ts';
import type { Pod } from '../base/observed.ts';
import type { DataProfile } from '../databases/profile.ts';
import { flagFor } from './risks.ts';

/** How long a save may take. */
export const SAVE_TIMEOUT_MS = 60 * 60_000;
/** Time for the request to reach the kubelet, on top of the grace period. */
const MARGIN_SECONDS = 15;

/** Whether the member has to be saved before it stops. A member without persistence has nowhere to save to. */
export const needsSaving = (profile: DataProfile | undefined, report: MemberFacts | undefined): boolean =>
  profile?.saveBeforeStop !== undefined && report?.role != null && !report.appends && report.persistent !== false;

/** How long a saved member must refuse writes, if `pods` stop one after another. */
export const sealSecondsFor = (pods: readonly Pod[]): number =>
  pods.reduce((sum, { spec }) => sum + (spec.terminationGracePeriodSeconds ?? 30), MARGIN_SECONDS);

export const saveCommand = ({ saveBeforeStop = [] }: DataProfile, seconds: number): readonly string[] =>
  saveBeforeStop.map((word) => (word === '{seconds}' ? `${seconds}` : word));

/** The time until which a member has no unsaved writes, from what its save printed at `now`. */
export function sealedUntil(printed: string, seconds: number, now: number): number {
  const outcome = printed.trim();
  if (outcome !== 'sealed' && outcome !== 'saved') throw new Error('the save was not confirmed');
  return outcome === 'sealed' ? now + seconds * 1000 : now;
}

/** Handles a save that failed. @throws OperationError unless the user has accepted the loss */
export function unlessLossAccepted(context: Context, member: string, { message }: Error): void {
  const loss = `${member} could not save its data (${message}), so a stop may lose its latest writes`;
  if (!context.accepted?.includes('volatile-data'))
    throw new OperationError(`${loss}. To stop it anyway, pass ${flagFor('volatile-data')}`);
  context.warn(loss);
}

/** Why a saved member, seen to have stopped at `now`, may have lost writes. Null if it has not. */
export function whyStopLostWrites(pod: Pod, container: string | undefined, until: number, now: number): string | null {
  const { exitCode } =
    containersOf(pod).find(({ status }) => status?.name === container)?.status?.state?.terminated ?? {};
  if (exitCode === 0 || now < until) return null;
  const how = exitCode === undefined ? 'did not report how it stopped' : `stopped with exit code ${exitCode}`;
  return `${pod.metadata.name} ${how}, so it may have lost the writes since it was saved, just before it stopped`;
}
