// The model knows a database's leader and lag, and nothing else about it. So the policy's own gates judge each real
// database first, and a simulation claims no outcome for one that they find in any other state.

import type { Clock } from '../../../base/clock.ts';
import type { Client } from '../../../client/client.ts';
import { type DataPolicy, policySpec, setsOf } from '../../../operations/base/data-policy.ts';
import { shortened } from '../../../operations/base/text.ts';
import type { MemberTransport } from '../../../operations/members/index.ts';
import { responds } from '../../../operations/members/verdicts.ts';
import { DatabaseClient } from '../../../operations/policy/database-client.ts';
import type { Observation } from '../../../operations/policy/executor.ts';
import { whyCannotRejoin } from '../../../operations/policy/former-members.ts';
import { PolicyReader, type PolicyTarget } from '../../../operations/policy/reader.ts';
import { whyRestartUnsafe } from '../../../operations/policy/restart-effects.ts';
import { whyUnhealthy } from '../../../operations/policy/snapshot.ts';
import { withAnswers } from '../../../operations/policy/status.ts';
import { judgeStop } from '../../../operations/policy/stop.ts';
import { forbidden } from '../../../schema/status.ts';
import type { Trouble } from '../doubts.ts';
import type { Snapshot } from './snapshot.ts';

const AT_ONCE = 4;

interface Access {
  readonly client: Client;
  readonly clock: Clock;
  readonly transport: MemberTransport;
}

/** The checks pass over a Secret that is forbidden. */
const withoutSecrets = (client: Client): Client => ({
  ...({ list: client.list.bind(client) } as Client),
  get: (target, name, subresource) =>
    target.resource === 'secrets'
      ? Promise.reject(forbidden(target, name, 'a simulation reads no Secret'))
      : client.get(target, name, subresource),
});

/** Without answers, the policy's record can show that a member is held, but is too old to show that none is. */
const unqueried = ({ status }: DataPolicy, why: string): Trouble => ({
  why: `its members could not be queried (${shortened(why)})`,
  held: (status?.members ?? []).filter(({ mayStop }) => mayStop === false).map(({ name }) => name),
});

async function troubleIn(database: DatabaseClient, found: Observation): Promise<Trouble | undefined> {
  const { snapshot } = found;
  const holds = new Map<string, string>();
  for (const { name, pod } of snapshot.facts.members) {
    if (pod === null) continue;
    const verdict = judgeStop(pod, snapshot, { byController: false, force: false });
    const why = verdict.kind === 'refused' ? verdict.why : await whyRestartUnsafe(database, found, name, false);
    if (why !== null) holds.set(name, `its DataPolicy does not let ${name} stop now: ${why.message}`);
  }
  const [unhealthy] = snapshot.facts.members.flatMap((member) => whyUnhealthy(member, snapshot)?.message ?? []);
  const hold = snapshot.status.phase === 'Held' ? 'its DataPolicy is holding a change' : undefined;
  const why = [...holds.values()][0] ?? unhealthy ?? hold;
  return why === undefined ? undefined : { why: shortened(why, 400), held: [...holds.keys()] };
}

/** The model does not know which claims former members have left. */
async function troubleOnScaleUp(client: Client, { set, snapshot }: PolicyTarget): Promise<Trouble | undefined> {
  const why = await whyCannotRejoin(client, { ...set, spec: { ...set.spec, replicas: Infinity } }, snapshot);
  if (why === null) return undefined;
  return { why: why.message, held: [], fromOrdinal: snapshot.facts.start + snapshot.facts.replicas };
}

async function troubleOf(access: Access, policy: DataPolicy, name: string): Promise<Trouble | undefined> {
  const reader = new PolicyReader({ ...access, asUser: true });
  const database = new DatabaseClient(access);
  if (policySpec(policy).connection.secret !== undefined) return unqueried(policy, 'their password is in a Secret');
  let target = await reader.find(policy.metadata.namespace ?? '', name, policy);
  if (target === null || target.snapshot.profile === undefined) return undefined;
  for (const pod of target.pods) target = await reader.withClaimsOf(pod, target);
  const data = await database.query(target);
  if (data === null) return undefined;
  if (!data.members.some(responds)) return unqueried(policy, data.members[0]?.silent ?? '');
  const found = { ...target, snapshot: withAnswers(target.snapshot, data, access.clock.now()) };
  return (await troubleIn(database, found)) ?? troubleOnScaleUp(access.client, target);
}

/** Adds the databases under a DataPolicy whose state the model does not have. It only reads. */
export async function withTroubles(snapshot: Snapshot, given: Access): Promise<Snapshot> {
  const access = { ...given, client: withoutSecrets(given.client) };
  const sets = (snapshot.policies as readonly DataPolicy[]).flatMap((policy) =>
    setsOf(policy).map((name) => ({ policy, name })),
  );
  const troubles = new Map<string, Trouble>();
  const judge = async ({ policy, name }: (typeof sets)[number]): Promise<void> => {
    const trouble = await troubleOf(access, policy, name).catch(({ message }: Error) => unqueried(policy, message));
    if (trouble !== undefined) troubles.set(`${policy.metadata.namespace}/${name}`, trouble);
  };
  for (let at = 0; at < sets.length; at += AT_ONCE) await Promise.all(sets.slice(at, at + AT_ONCE).map(judge));
  return { ...snapshot, troubles };
}
