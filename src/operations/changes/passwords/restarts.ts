// Restarts the members that were started with the old password.

import { PODS } from '../../../client/resources.ts';
import { ENGINES } from '../../accounts/engines.ts';
import { readSources } from '../../accounts/sources.ts';
import { DATA_POLICIES } from '../../base/data-policy.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import { noted } from '../../base/warning.ts';
import { containerFor } from '../../members/index.ts';
import { leadersOf } from '../../policy/snapshot.ts';
import { permissions } from '../../workload/permissions.ts';
import { inSequence, NO_WORK, type Run, type Step, type Work } from '../change.ts';
import type { CheckLogin } from '../change-record.ts';
import { saveDetails } from '../change-record.ts';
import { planStops } from '../gate/evict.ts';
import { podNamed } from '../gate/hold.ts';
import { downtimeOf, restartOrder } from '../gate/judge.ts';
import { restart } from '../gate/restart.ts';
import { hasPolicy, type View } from '../gate/view.ts';
import { needsRestart } from './obstacles.ts';
import { type Rotation, recordName } from './record.ts';
import { inSet } from './servers.ts';
import { expectInSecret } from './steps.ts';

/**
 * The reason codes with which a DataPolicy refuses an eviction when it cannot log in to a member. The rotation runs the
 * same safety checks with the new password, so it may override these refusals.
 */
const LOCKED_OUT = ['ReadyButStateUnknown', 'RunningButStateUnknown', 'MemberStateUnknown', 'StopUnknown'];

/**
 * Returns a login with the new password for the safety checks, or undefined if their usual login still works.
 *
 * The checks usually read the administrator's password from the container's environment. That holds the old password
 * until the pod restarts, but some databases reject the old password as soon as it is changed. In a recovery, the
 * environment may hold a password that was never valid.
 */
export const gateLogin = ({ isAdmin, isRecovery, profile, user, secret }: Rotation): CheckLogin | undefined =>
  isAdmin && (isRecovery || ENGINES.get(profile)?.overlap === 'none')
    ? { username: user, secret: { name: recordName(secret), passwordKey: 'new' } }
    : undefined;

async function planSet(run: Run, rotation: Rotation, view: View, hasBegun: boolean): Promise<Work> {
  const { snapshot } = view;
  const { name: setName, namespace, set, members } = snapshot.facts;
  const sources = await readSources(run.context, run.options.namespace, [set, ...view.pods]);
  const server = containerFor(set, snapshot.profile)?.name;
  const keys = [rotation.secret, ...rotation.urls.map((key) => ({ ...rotation.secret, key }))];
  const isStale = ({ pod }: Member): boolean =>
    (rotation.published?.pods.includes(pod?.metadata.uid ?? '') ?? true) &&
    (ENGINES.get(rotation.profile)?.overlap === 'until-restart' ||
      keys.some((key) => needsRestart((pod ?? set.spec.template).spec, server, sources, key)));
  const stale = restartOrder(members.filter(isStale), snapshot);
  if (stale.length === 0) return NO_WORK;
  const login = gateLogin(rotation);
  const overrides = login !== undefined && hasPolicy(view);
  const steps = stale.map(
    ({ name, pod }): Step => ({
      name: 'restart',
      description: `restart ${name}`,
      async run(within) {
        await expectInSecret(within, rotation, rotation.new);
        await saveDetails(within, 'rotate', { login });
        // `revive` may already have replaced the pod.
        if (rotation.isRecovery && pod && (await podNamed(within, name))?.metadata.uid !== pod.metadata.uid) return;
        await inSet(within, setName, () => restart(within, name, { answers: overrides ? LOCKED_OUT : [] }));
      },
    }),
  );
  // A resumed rotation may already have changed the password in the database, but not in the Secret. Refusing the plan
  // would leave the two out of sync, so skip the planning-time check that the members may restart.
  const stops = hasBegun
    ? {
        steps: [],
        downtime: downtimeOf(stale, snapshot),
        needs: permissions({ ...PODS, namespace, subresource: 'eviction' }, 'create'),
      }
    : await inSet(run, setName, () => planStops(run, view, stale));
  const policy = {
    risks: noted('fact', [
      'if the DataPolicy holds a member only because its own login fails meanwhile, the command applies its rules and overrides it',
    ]),
    needs: permissions({ ...DATA_POLICIES, namespace }, 'patch'),
  };
  return inSequence(stops, { steps, ...(overrides && policy) });
}

export async function planRestarts(
  run: Run,
  rotation: Rotation,
  views: readonly View[],
  hasBegun: boolean,
): Promise<Work> {
  // Monitors restart last, because a leader that has not restarted asks them for a switchover with the old password.
  const rank = ({ snapshot }: View): number =>
    rotation.monitors?.includes(snapshot.facts.name)
      ? 2
      : Number(snapshot.facts.members.some(({ name }) => leadersOf(snapshot).includes(name)));
  const parts: Work[] = [];
  for (const view of views.toSorted((a, b) => rank(a) - rank(b)))
    parts.push(await planSet(run, rotation, view, hasBegun));
  return inSequence(...parts);
}
