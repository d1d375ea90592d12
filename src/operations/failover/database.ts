// Reads a database's objects for failover, and reaches its members.
import { quantityValue } from '../../base/quantity.ts';
import { NODES } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Context } from '../base/context.ts';
import type { DataPolicy } from '../base/data-policy.ts';
import { claimNames } from '../base/facts/pod-facts.ts';
import type { Container, Node, PersistentVolumeClaim, Pod, StatefulSet } from '../base/observed.ts';
import { nullIfMissing, unlessForbidden } from '../base/reads.ts';
import { restartOf } from '../databases/day-two.ts';
import type { DataProfile } from '../databases/profile.ts';
import type { Exec, StandbyDriver } from '../databases/standby-driver.ts';
import { credentialsIn, type MemberTransport } from '../members/index.ts';
import { containerFor } from '../members/select.ts';
import { openSession } from '../members/session.ts';
import { PolicyReader } from '../policy/reader.ts';
import { claimIn } from '../workload/pods/claims.ts';

export interface PlacedMember {
  readonly name: string;
  readonly set: StatefulSet;
  /** It has the lowest ordinal of its StatefulSet. */
  readonly isFirst: boolean;
  readonly pod: Pod | null;
  readonly container: Container | undefined;
  /** Null unless its pod has exactly one claim. */
  readonly claim: PersistentVolumeClaim | null;
  readonly node: Node | null;
}

export interface Database {
  readonly policy: DataPolicy;
  readonly namespace: string;
  readonly profile: DataProfile | undefined;
  readonly driver: StandbyDriver | undefined;
  /** The members of the policy's StatefulSets, and of those that belong to the same installation. */
  readonly members: readonly PlacedMember[];
}

/** A database whose profile can fail over. */
export type Replicated = Database & { readonly profile: DataProfile; readonly driver: StandbyDriver };

export const isReplicated = (database: Database): database is Replicated => database.driver !== undefined;

/** `planned` takes the place of the StatefulSet of its name, for a caller that is about to annotate it. */
export async function readDatabase(context: Context, policy: DataPolicy, planned?: StatefulSet): Promise<Database> {
  const { client, clock, isOperator } = context;
  const { namespace = '' } = policy.metadata;
  const reader = new PolicyReader({ client, clock, asUser: !isOperator });
  const asPlanned = (set: KubeObject) => (set.metadata.uid === planned?.metadata.uid ? (planned as KubeObject) : set);
  const sets = (await reader.sets(policy)).map(asPlanned);
  if (sets.length === 0) return { policy, namespace, profile: undefined, driver: undefined, members: [] };
  const { facts, partners = [], profile } = (await reader.at(policy, sets)).snapshot;
  const members = [facts, ...partners.map((each) => each.facts)].flatMap(({ set, members: all }) =>
    all.map(async ({ name, pod }, index): Promise<PlacedMember> => {
      const [claimName, secondClaim] = pod === null ? [] : claimNames(pod);
      const nodeName = pod?.spec.nodeName;
      const [claim, node] = await Promise.all([
        claimName === undefined || secondClaim !== undefined ? null : claimIn(context, namespace, claimName),
        nodeName === undefined ? null : client.get<Node>(NODES, nodeName).catch(nullIfMissing).catch(unlessForbidden),
      ]);
      const container = pod === null ? undefined : containerFor(set, profile, pod.spec.containers);
      return { name, set, isFirst: index === 0, pod, container, claim, node };
    }),
  );
  return { policy, namespace, profile, driver: restartOf(profile?.name).standbys, members: await Promise.all(members) };
}

export const memberNamed = ({ members }: Database, name: string | undefined): PlacedMember | undefined =>
  members.find((each) => each.name === name);

/** `timeoutMs` applies to commands that have no limit of their own. */
export function execIn(
  { client }: Context,
  transport: MemberTransport,
  { namespace, profile }: Replicated,
  member: PlacedMember | undefined,
  timeoutMs?: number,
): Exec {
  return async (command, options) => {
    if (member?.pod?.status.phase !== 'Running') throw new Error('it is not running');
    const credentials = () => credentialsIn(client, namespace, profile.connection ?? {});
    const sets = [{ set: member.set, pods: [member.pod] }] as const;
    const session = await openSession({ sets, profile, transport, credentials }, 'action');
    return session.exec(session.members[0]!, command, { ...(timeoutMs !== undefined && { timeoutMs }), ...options });
  };
}

const MOST_KEPT_BYTES = 2 ** 30;

/** How much log a member may keep for standbys. Some provisioners do not enforce the claim's size. */
export function keepBytesOf(member: PlacedMember | undefined): number {
  const size = member?.claim?.status?.capacity?.storage;
  return Math.floor(Math.min(MOST_KEPT_BYTES, size === undefined ? 0 : quantityValue(size) / 4));
}
