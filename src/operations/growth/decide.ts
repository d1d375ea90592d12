// Decides the next step in growing one StatefulSet's volumes. No step shrinks a volume, moves data or restarts a pod.

import { bytesText } from '../../base/bytes.ts';
import { compareQuantity, formatQuantity, quantityOf, quantityValue } from '../../base/quantity.ts';
import { parseTime } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { VolumeUsage } from '../base/evidence.ts';
import type { PersistentVolumeClaim } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { whyNotReplaceable } from '../changes/set/replace.ts';
import { capacityOf } from '../changes/volumes/grow.ts';
import { requestOf } from '../custody/swap/bindings.ts';
import { isClaimOf } from '../workload/claims.ts';
import { nameOf, typed } from '../workload/objects.ts';
import { growth } from './reasons.ts';
import {
  claimTemplates,
  growsWithManifest,
  LIMIT_ANNOTATION,
  REQUEST_ANNOTATION,
  type Sizes,
  sizesIn,
  THRESHOLD_ANNOTATION,
  thresholdOf,
} from './settings.ts';

const STEP = 1.5;
/**
 * The expected ratio of a file system's size to its claim's capacity. Outside this range, usage figures are ignored,
 * because they probably describe a shared file system such as the node's disk.
 *
 * A shared file system that is in range by chance causes at most one needless expansion. The claim grows by STEP while
 * the file system does not, so the ratio drops below `least`.
 */
const OWN_SIZE = { least: 0.72, most: 1.05 };
const STALLED_MS = 5 * 60_000;

export interface GrowthFacts {
  readonly set: KubeObject;
  /** All claims in the StatefulSet's namespace. */
  readonly claims: readonly PersistentVolumeClaim[];
  /** The claims that a running pod mounts, keyed by name. `usage` is absent unless it is current. */
  readonly mounted: ReadonlyMap<string, { readonly usage?: VolumeUsage | undefined; readonly error?: string }>;
  readonly now: number;
}

interface Goal {
  readonly size: string;
  why(claim: string): Reason;
}

export interface GrowthDecision {
  readonly expansions: readonly {
    readonly claim: PersistentVolumeClaim;
    readonly size: string;
    readonly why: Reason;
  }[];
  readonly warnings: readonly Reason[];
  /** A volumeClaimTemplate to update by recreating the StatefulSet, now that its claims have the requested size. */
  readonly recreate?: { readonly template: string; readonly size: string };
  /** The requested sizes, once both claims and templates have reached them. */
  readonly fulfilled?: Sizes;
}

const isBelow = (size: string, other: string): boolean => compareQuantity(size, other) < 0;
const smallest = (...sizes: string[]): string => sizes.sort(compareQuantity)[0]!;
const isExpanding = (claim: PersistentVolumeClaim): boolean => isBelow(capacityOf(claim), requestOf(claim));

const conditionOf = (claim: PersistentVolumeClaim, pattern: RegExp) =>
  claim.status.conditions?.find(({ type }) => pattern.test(type));

const claimsOf = ({ set, claims }: GrowthFacts, template: string): readonly PersistentVolumeClaim[] =>
  claims.filter(
    (claim) =>
      isClaimOf(typed(set), template, nameOf(claim)) &&
      claim.status?.phase === 'Bound' &&
      !claim.metadata.deletionTimestamp,
  );

const awaitsMount = (claim: PersistentVolumeClaim, { mounted }: GrowthFacts): boolean =>
  !mounted.has(nameOf(claim)) && conditionOf(claim, /^FileSystemResizePending$/) !== undefined;

function whyStalled(claim: PersistentVolumeClaim, facts: GrowthFacts): Reason | null {
  if (!isExpanding(claim) || awaitsMount(claim, facts)) return null;
  const failure = conditionOf(claim, /ResizeError$/);
  const since = conditionOf(claim, /Resiz/)?.lastTransitionTime;
  return failure || (since && facts.now - parseTime(since) > STALLED_MS)
    ? growth.ExpansionStalled({ claim: nameOf(claim), size: requestOf(claim), error: failure?.message })
    : null;
}

function nextSize(capacity: string): string {
  const bytes = quantityValue(capacity) * STEP;
  const unit = bytes > 2 ** 30 ? 2 ** 30 : 2 ** 20;
  return formatQuantity(quantityOf(Math.ceil(bytes / unit) * unit, 'BinarySI'));
}

/** The size that a claim's usage calls for, or why it cannot grow. */
function byUsage(
  object: PersistentVolumeClaim,
  { mounted }: GrowthFacts,
  threshold: number,
  limit: string,
): Goal | Reason | null {
  const [claim, capacity] = [nameOf(object), capacityOf(object)];
  const reading = mounted.get(claim);
  if (reading === undefined || isExpanding(object)) return null;
  if (reading.usage === undefined) return growth.UsageUnknown({ claim, error: reading.error });
  const { capacityBytes, availableBytes } = reading.usage;
  const share = capacityBytes / quantityValue(capacity);
  if (share < OWN_SIZE.least || share > OWN_SIZE.most)
    return growth.UsageOfOtherSize({ claim, size: capacity, reported: bytesText(capacityBytes) });
  const percent = Math.floor(100 - (100 * availableBytes) / capacityBytes);
  if (percent < threshold) return null;
  if (!isBelow(capacity, limit)) return growth.GrowthLimitReached({ claim, percent, limit });
  const size = smallest(nextSize(capacity), limit);
  return { size, why: (each) => growth.ThresholdReached({ claim: each, size, full: claim, percent }) };
}

/**
 * Returns a goal that grows the other members' claims to the size of the claim `peer`, but not beyond `limit`. New
 * members need this: automatic growth leaves the volumeClaimTemplate unchanged, so their claims start at the original
 * size, which may be too small for a copy of the data.
 */
function byPeer(peer: PersistentVolumeClaim, limit: string): Goal {
  const size = smallest(requestOf(peer), capacityOf(peer), limit);
  return { size, why: (claim) => growth.SmallerThanPeer({ claim, size, peer: nameOf(peer) }) };
}

function aboutTemplates(facts: GrowthFacts, requested: Sizes): Partial<GrowthDecision> {
  const { set } = facts;
  const hasGrown = [...requested].every(([template, size]) =>
    claimsOf(facts, template).every(
      (claim) => !isBelow(awaitsMount(claim, facts) ? requestOf(claim) : capacityOf(claim), size),
    ),
  );
  if (requested.size === 0 || !hasGrown) return {};
  const outdated = claimTemplates(set).find((each) =>
    isBelow(requestOf(each as PersistentVolumeClaim), requested.get(nameOf(each)) ?? '0'),
  );
  if (outdated === undefined) return { fulfilled: requested };
  const why = whyNotReplaceable(set);
  if (why !== undefined) return { warnings: [growth.TemplateKept({ why })] };
  if ((set.status?.readyReplicas ?? 0) !== set.spec.replicas) return { warnings: [growth.TemplateWaits({})] };
  return { recreate: { template: nameOf(outdated), size: requested.get(nameOf(outdated))! } };
}

export function decideGrowth(facts: GrowthFacts): GrowthDecision {
  const { set } = facts;
  const templates = claimTemplates(set).map(nameOf);
  const warnings: Reason[] = [];
  const read = (annotation: string): Sizes => {
    const sizes = sizesIn(set, annotation);
    if (sizes === null)
      warnings.push(growth.InvalidGrowthSetting({ annotation, example: `${templates[0] ?? 'data'}=100Gi` }));
    return sizes ?? new Map();
  };
  const requested: Sizes = growsWithManifest(set) ? read(REQUEST_ANNOTATION) : new Map();
  const [limits, threshold] = [read(LIMIT_ANNOTATION), thresholdOf(set)];
  if (threshold === null)
    warnings.push(growth.InvalidGrowthSetting({ annotation: THRESHOLD_ANNOTATION, example: '80%' }));
  const expansions = templates.flatMap((template) => {
    const [claims, size, limit] = [claimsOf(facts, template), requested.get(template), limits.get(template)];
    const goals: Goal[] = size === undefined ? [] : [{ size, why: (claim) => growth.SizeRequested({ claim, size }) }];
    warnings.push(...claims.flatMap((claim) => whyStalled(claim, facts) ?? []));
    if (limit !== undefined && threshold !== null) {
      // Derive goals only from mounted claims. Suppose that a member was scaled away, and the remaining volumes were
      // then shrunk. That member's leftover claim is still large, and would otherwise make the others grow again.
      for (const claim of claims.filter((each) => facts.mounted.has(nameOf(each)))) {
        const outcome = byUsage(claim, facts, threshold, limit);
        if (outcome !== null && 'size' in outcome) goals.push(outcome);
        else if (outcome !== null) warnings.push(outcome);
        goals.push(byPeer(claim, limit));
      }
    }
    const [goal] = goals.sort((a, b) => compareQuantity(b.size, a.size));
    if (goal === undefined) return [];
    return claims
      .filter((claim) => isBelow(requestOf(claim), goal.size) && isBelow(capacityOf(claim), goal.size))
      .map((claim) => ({ claim, size: goal.size, why: goal.why(nameOf(claim)) }));
  });
  const rest = aboutTemplates(facts, requested);
  return { ...rest, expansions, warnings: [...warnings, ...(rest.warnings ?? [])] };
}
