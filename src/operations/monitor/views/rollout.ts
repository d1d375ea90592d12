import { parseTime } from '../../../base/time.ts';
import { forCluster } from '../../base/commands.ts';
import { overrideOf, policySpec, setsOf, withoutOverrideHint } from '../../base/data-policy.ts';
import { isAvailable } from '../../base/facts/pod-facts.ts';
import { type ControllerRevision, NOTHING_OBSERVED, type Pod } from '../../base/observed.ts';
import { quoter } from '../../base/quote.ts';
import { listed } from '../../base/text.ts';
import { containerFor } from '../../members/select.ts';
import { responds } from '../../members/verdicts.ts';
import { verifiedUntil } from '../../policy/backup-gate.ts';
import { type Gate, gateList } from '../../policy/gate-list.ts';
import { type MemberNow, profileOfSet, profilesOf, type SetState, setState } from '../set-state.ts';
import { templateChanges } from '../template-diff.ts';
import type { Revision, Rollout } from '../types.ts';
import type { ViewContext } from './context.ts';
import { revisionLabels } from './history.ts';
import { keepQuerying } from './members.ts';

const MAX_REVISIONS = 10;

type Template = Pick<Pod, 'metadata' | 'spec'>;
const templateOf = (revision: ControllerRevision | undefined): Template | undefined =>
  (revision?.data as { readonly spec?: { readonly template?: Template } } | undefined)?.spec?.template;

function revisionsOf({ facts, members }: SetState, { cache }: ViewContext): readonly Revision[] {
  const all = cache
    .ofSet<ControllerRevision>('revisions', facts.set)
    .filter((revision) => templateOf(revision)?.spec?.containers !== undefined)
    .sort((a, b) => b.revision - a.revision);
  const templates = all.map((revision) => ({ metadata: {}, ...templateOf(revision) }));
  const quote = quoter({ ...NOTHING_OBSERVED, pods: templates as Pod[] });
  return all.slice(0, MAX_REVISIONS).map((revision, index) => {
    const { name = '', creationTimestamp } = revision.metadata;
    const [template, before] = [templateOf(revision)!, templateOf(all[index + 1])];
    return {
      name,
      number: revision.revision,
      createdMs: parseTime(creationTimestamp),
      images: template.spec.containers.map(({ image = '' }) => image),
      pods: members.filter((member) => member.revision === name).length,
      isTarget: name === facts.updateRevision,
      changes: before === undefined ? [] : templateChanges(before, template, quote),
    };
  });
}

/**
 * Checks whether `next` can be updated without exceeding `maxUnavailable`. This is the only rollout gate for a
 * StatefulSet that has no DataPolicy.
 */
function availabilityGate(next: MemberNow, { facts, members, world }: SetState): Gate {
  const others = members.filter((member) => member !== next);
  const down = others.filter(({ pod }) => pod === null || !isAvailable(pod, facts.minReadySeconds, world.now));
  const given = String(facts.set.spec.updateStrategy.rollingUpdate?.maxUnavailable ?? 1);
  const allowed = given.endsWith('%') ? Math.floor((facts.replicas * Number.parseInt(given, 10)) / 100) : Number(given);
  const limit = Math.max(0, others.length - Math.max(1, allowed) + 1);
  const value = others.length - down.length;
  const message = `waiting for ${listed(down.map(({ name }) => name))} to be available`;
  const gate = { kind: 'health', value, limit, unit: 'members' } as const;
  return value >= limit
    ? { ...gate, state: 'passed' }
    : { ...gate, state: 'waiting', reason: 'MemberNotReady', message };
}

function policyGates(next: MemberNow, state: SetState, context: ViewContext): readonly Gate[] {
  const { facts, policy, world, key } = state;
  const { cache, answers } = context;
  const answered = answers.peek(key);
  const data = answered?.members.some(responds) ? answered : null;
  const governed = setsOf(policy!);
  const partners = [...new Set([...governed, ...(data?.partners ?? [])])]
    .flatMap((name) => (name === facts.name ? [] : (cache.set(facts.namespace, name) ?? [])))
    .map((set) => ({
      facts: setState(set, context, world.now).facts,
      governed: governed.includes(set.metadata.name!),
    }));
  const sets = [facts.set, ...partners.filter((each) => each.governed).map((each) => each.facts.set)];
  const named = data?.profile ?? policy?.status?.profile;
  const gates = gateList(facts.members.find(({ name }) => name === next.name)!, {
    ...{ facts, partners, data, spec: policySpec(policy), status: policy?.status ?? {}, now: world.now },
    profile: profilesOf(context).find(({ name }) => name === named) ?? profileOfSet(state, context),
    override: undefined,
    verifiedUntil: verifiedUntil(cache.lists.backups.all(facts.namespace), sets),
  });
  const seesBackups = cache.problemOf('backups') === undefined || policy?.status?.reason === 'BackupRequired';
  return gates.map((gate) =>
    gate.kind === 'backup' && !seesBackups
      ? { kind: gate.kind, state: 'unknown' }
      : { ...gate, message: gate.message && world.quote(gate.message) },
  );
}

export function rolloutView(state: SetState, context: ViewContext): Rollout {
  const { facts, policy, world } = state;
  keepQuerying(state, context);
  const label = revisionLabels(state, context);
  const inRange = new Set(facts.members.map(({ name }) => name));
  const members = state.members.filter(({ name }) => inRange.has(name)).reverse();
  const isOutdated = ({ revision }: MemberNow): boolean => revision !== undefined && revision !== facts.updateRevision;
  // Show a member as held back only if the user set the partition. With a DataPolicy, the partition is managed by the
  // policy and moves as the rollout advances.
  const isPartitioned = ({ ordinal }: MemberNow): boolean => policy === undefined && ordinal < facts.boundary;
  const next = facts.onDelete
    ? undefined
    : members.find((member) => isOutdated(member) && !isPartitioned(member) && member.state !== 'leaving');
  const stepOf = (member: MemberNow): Rollout['steps'][number]['step'] => {
    if (member === next) return 'next';
    if (member.state === 'leaving') return 'updating';
    if (!isOutdated(member)) return member.state === 'ready' ? 'done' : 'updating';
    return facts.onDelete ? 'manual' : isPartitioned(member) ? 'partitioned' : 'waiting';
  };
  const status = policy?.status ?? {};
  const override = status.phase === 'Held' ? overrideOf(status) : undefined;
  const { containers } = facts.set.spec.template.spec;
  return {
    strategy: facts.onDelete ? 'OnDelete' : 'RollingUpdate',
    policy: policy && {
      name: policy.metadata.name ?? '',
      phase: status.phase,
      message: world.quote(withoutOverrideHint(status)),
    },
    override: override && forCluster(override, context.flags),
    steps: members.map((member) => ({
      ...{ name: member.name, state: member.state },
      step: stepOf(member),
      revision: label(member.revision),
    })),
    partition: policy === undefined && facts.partition > 0 ? facts.partition : undefined,
    gates:
      next === undefined
        ? []
        : policy === undefined
          ? [availabilityGate(next, state)]
          : policyGates(next, state, context),
    revisions: revisionsOf(state, context),
    image: (containerFor(facts.set, profileOfSet(state, context), containers) ?? containers[0])?.image ?? '',
  };
}
