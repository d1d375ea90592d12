import { canonicalQuantity, compareQuantity, quantityValue } from '../../base/quantity.ts';
import { commandLine } from '../base/commands.ts';
import type { OperationContext } from '../base/context.ts';
import type { PersistentVolumeClaim } from '../base/observed.ts';
import { unlessForbidden } from '../base/reads.ts';
import { noted } from '../base/warning.ts';
import { requestOf } from '../custody/swap/bindings.ts';
import { classOf } from '../custody/swap/preflight.ts';
import { claimsIn } from '../custody/swap/rebind.ts';
import { isClaimOf } from '../workload/claims.ts';
import { nameOf } from '../workload/objects.ts';
import { type ChangeOptions, type ChangeResult, inSequence, NO_WORK, type Run, refuse, type Work } from './change.ts';
import { changeMembers } from './change-members.ts';
import type { View } from './gate/view.ts';
import { planTemplates } from './set/templates.ts';
import { capacityOf, planGrowth } from './volumes/grow.ts';
import { moveOf, planMoves, planRechecks } from './volumes/plan-moves.ts';
import type { CopyOptions, Relocation } from './volumes/relocate.ts';
import { checkUnshared, claimsOfMember, planManifests, select } from './volumes/selection.ts';
import { claimInService } from './volumes/swap.ts';

export interface ResizeOptions extends ChangeOptions, CopyOptions {
  /** The new size, such as `50Gi`. */
  readonly to: string;
  /** The volumeClaimTemplate to resize, or a claim that the pod template names. Required if there are several. */
  readonly claim?: string | undefined;
  /** Copies the data to larger volumes instead of expanding the claims. Use it if the StorageClass cannot expand. */
  readonly move?: boolean | undefined;
  /** Resizes only the claims, so that existing manifests and `helm rollback` still apply on any cluster. */
  readonly keepTemplate?: boolean | undefined;
}

/**
 * Whether a claim must grow or shrink to reach `size`.
 * - It must grow if its capacity is smaller. The request would mislead, because a failed expansion leaves it raised.
 * - It must shrink if its request is larger. The capacity would mislead, because a driver may round it up.
 */
function directionOf(claim: PersistentVolumeClaim, size: string): 'grow' | 'shrink' | null {
  const [capacity, request] = [capacityOf(claim), requestOf(claim)].map((each) => compareQuantity(each, size));
  return capacity === -1 ? 'grow' : request === 1 ? 'shrink' : null;
}

const keptTemplate = (name: string): string =>
  `the template ${name} is not changed, so leave its size in your manifests. A new member gets that size: run the command again after a scale-up`;

async function plan(run: Run, view: View, options: ResizeOptions): Promise<Work> {
  const { context } = run;
  const { facts } = view.snapshot;
  const { set, members } = facts;
  if (!/^\d{1,12}(\.\d{1,3})?[MGTP]i?$/.test(options.to) || quantityValue(options.to) === 0)
    refuse(`"${options.to}" is not a size such as 500Mi or 50Gi`);
  const size = canonicalQuantity(options.to);
  const selection = select(facts, options.claim);
  const { templates, named } = selection;
  if (templates.length > 1) refuse(`choose one of the volumeClaimTemplates ${templates.join(', ')} with --claim`);
  if (named.length > 1) refuse(`choose one of the claims ${named.join(', ')} with --claim`);
  for (const name of named) await claimInService(run, name);
  const growing: PersistentVolumeClaim[] = [];
  const moving: Relocation[] = [];
  for (const claim of await claimsIn(context, options.namespace)) {
    const name = nameOf(claim);
    const isSelected = named.includes(name) || templates.some((template) => isClaimOf(set, template, name));
    const direction = isSelected ? directionOf(claim, size) : null;
    if (direction === null) continue;
    const member = members.find((each) => claimsOfMember(selection, each.name).includes(name))?.name;
    const moves = direction === 'shrink' || options.move === true;
    await claimInService(run, name);
    if (claim.status?.phase !== 'Bound')
      context.warn('next-step', `claim ${name} keeps its size, because it has no volume`);
    else if (!moves) growing.push(claim);
    else if (member === undefined)
      context.warn('next-step', `claim ${name} keeps its size, because its member is scaled away`);
    else moving.push(await moveOf(run, member, [claim], { size }));
  }
  if (moving.length > 0) checkUnshared(facts, selection);
  for (const claim of growing) {
    const storageClass = await classOf(context, claim).catch(unlessForbidden);
    if (storageClass !== null && storageClass.allowVolumeExpansion !== true)
      refuse(
        `StorageClass ${nameOf(storageClass)} does not allow volume expansion. Set allowVolumeExpansion if its driver supports that, or pass --move to copy the data to larger volumes`,
      );
  }
  return inSequence(
    await planGrowth(run, view, growing, size),
    await planMoves(run, view, moving, options, `a ${options.move ? 'new' : 'smaller'} volume of ${size}`),
    options.keepTemplate
      ? { steps: [], risks: noted('next-step', templates.map(keptTemplate)) }
      : await planTemplates(run, view, templates, { size }),
    growing.length + moving.length > 0 ? planManifests(selection, size) : NO_WORK,
    // An expansion needs no healthy members, because it may be the fix for a full disk.
    growing.length > 0 ? NO_WORK : await planRechecks(run, view, members, moving),
  );
}

/**
 * Gives every claim of a volumeClaimTemplate, and the template, a new size. To shrink a claim, the data is copied to a
 * new volume.
 * @throws OperationError
 */
export function resize(options: ResizeOptions, context: OperationContext): Promise<ChangeResult> {
  const { name, to, claim, move, keepTemplate } = options;
  const command = commandLine(`resize sts/${name}`, options, { to, claim, move, 'keep-template': keepTemplate });
  return changeMembers(context, options, {
    details: { operation: 'resize' },
    command,
    plan: (run, view) => plan(run, view, options),
  });
}
