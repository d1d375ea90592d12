// Rebuilds a replica that cannot copy the data by itself: fills new volumes from the leader, and then swaps them in.

import { PODS } from '../../../client/resources.ts';
import { failedTo } from '../../base/context.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { noted } from '../../base/warning.ts';
import type { Seeder } from '../../databases/restart/seeder.ts';
import { leadersOf } from '../../policy/snapshot.ts';
import { nameOf } from '../../workload/objects.ts';
import { permissions } from '../../workload/permissions.ts';
import type { Run, Step, Work } from '../change.ts';
import { type Judge, verdictFrom } from '../gate/judge.ts';
import { keepLogFor } from '../gate/keep-log.ts';
import type { View } from '../gate/view.ts';
import type { Incoming } from '../volumes/swap.ts';
import { compareWithLeader } from './compare.ts';
import { fillVolumes } from './fill.ts';
import { findSource } from './source.ts';

interface Seeding {
  readonly seeder: Seeder;
  readonly member: Member;
  readonly templates: readonly string[];
  /** The new claims, as they will be once the member uses them. */
  readonly claims: readonly PersistentVolumeClaim[];
  readonly judge: Judge;
  swapIn(run: Run, incoming: Incoming, judge: Judge): Promise<void>;
}

export const comparison = (seeder: Seeder, name: string): Step => ({
  name: 'compare',
  description: `compare the tables of ${name} with the leader's`,
  run: (run) => compareWithLeader(run, seeder, name),
});

/** The new volumes continue the log of one leader, so the member keeps its old ones if another has taken over. */
export const whileLeading =
  (leader: string, judge: Judge): Judge =>
  (member, snapshot) => {
    const verdict = judge(member, snapshot);
    if (verdict.kind === 'refused' || leadersOf(snapshot).includes(leader)) return verdict;
    return verdictFrom(
      reason('RebuildSourceReplaced', { leader }, (p) => `${p.leader}, whose data was copied, is no longer the leader`),
    );
  };

/** @throws OperationError */
export async function planSeeding(run: Run, { snapshot }: View, seeding: Seeding): Promise<Work> {
  const { seeder, member, templates, claims, judge, swapIn } = seeding;
  const { name } = member;
  const source = await findSource(run, snapshot, seeder, member, templates);
  const { leader } = source;
  const target = { set: snapshot.facts.set, profile: snapshot.profile!, member, templates };
  let filled: Awaited<ReturnType<typeof fillVolumes>>;
  const seed: Step = {
    name: 'seed',
    description: `load a dump of ${leader.name} onto a new volume for ${listed(claims.map(nameOf))}`,
    async run(within) {
      await keepLogFor(within, name, snapshot, leader.name);
      filled = await fillVolumes(within, source, target, claims);
    },
  };
  const rebuild: Step = {
    name: 'rebuild',
    description: `restart ${name} on it, and wait until it has caught up with ${leader.name}`,
    async run(within) {
      await leader
        .text(seeder.checkLog(filled.position))
        .catch(
          failedTo(within.context, `${name} keeps its volumes, because it could not continue from ${leader.name}`),
        );
      await swapIn(within, filled.incoming, whileLeading(leader.name, judge));
    },
  };
  const pods = { ...PODS, namespace: run.options.namespace };
  return {
    steps: [seed, rebuild, comparison(seeder, name)],
    risks: noted('guarded', [`the dump and the comparison each read all tables of ${leader.name}`, ...source.risks]),
    needs: [...permissions(pods, 'create', 'delete'), ...permissions({ ...pods, subresource: 'exec' }, 'create')],
  };
}
