import type { Pod } from '../../../controllers/framework/objects.ts';
import { decide } from '../../../controllers/statefulset/decide.ts';
import { decideMembership } from '../../../controllers/statefulset/membership.ts';
import { DECISIONS } from '../pass.ts';
import { type Mutant, saying, seeing, staying, withPods } from './mutant.ts';

/** Deliberate bugs in ownership and status, which the model's invariants must catch. */
export const OWNING: readonly Mutant[] = [
  {
    name: 'foreign-pods-claimed',
    mistake: 'treats every pod with a matching name as a member, regardless of its controller',
    caughtBy: 'own-pods-only',
    decisions: {
      ...DECISIONS,
      decideMembership: (set, candidates) => {
        const membership = decideMembership(set, candidates);
        const foreign = candidates.filter((pod) => pod.metadata.uid?.startsWith('foreign') === true);
        return { ...membership, members: [...membership.members, ...foreign] };
      },
    },
  },
  {
    name: 'adopts-the-dying',
    mistake: 'adopts an orphan that is terminating',
    caughtBy: 'adoption',
    decisions: {
      ...DECISIONS,
      decideMembership: (set, candidates) => {
        const real = new Map(candidates.map((pod) => [pod.metadata.name, pod]));
        const { members, release, adopt } = decideMembership(
          set,
          candidates.map((pod) => staying(pod)),
        );
        const back = (pods: readonly Pod[]) => pods.map((pod) => real.get(pod.metadata.name) ?? pod);
        return { members: back(members), release: back(release), adopt: back(adopt) };
      },
    },
  },
  {
    name: 'stale-claim-used',
    mistake: 'creates a pod with a claim that will be deleted with the previous pod',
    caughtBy: 'held-back',
    decisions: seeing((observed) => ({ ...observed, claim: () => undefined })),
  },
  {
    name: 'claim-owners-late',
    mistake: 'deletes condemned members before the owners of their claims are right',
    caughtBy: 'retention-table',
    decisions: saying((plan) => ({ ...plan, batches: [...plan.batches].reverse() })),
  },
  {
    name: 'deleting-set-works-on',
    mistake: 'goes on creating for a set that is being deleted',
    caughtBy: 'deleting-set-rests',
    decisions: seeing((observed) => ({ ...observed, set: staying(observed.set) })),
  },
  {
    name: 'terminating-counted-current',
    mistake: 'counts terminating pods as of the current revision',
    caughtBy: 'status-counts',
    decisions: saying((plan, observed, now) => ({
      ...plan,
      status: decide(withPods(observed, staying), now).status,
    })),
  },
];
