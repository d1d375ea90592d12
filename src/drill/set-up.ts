// Prepares the database and the client pods for writing, once the user's manifests have been applied.
import { applyManifests } from '../client/manifests/index.ts';
import { ENDPOINT_SLICES, SERVICES } from '../client/resources.ts';
import { type Context, OperationError } from '../operations/base/context.ts';
import { policySpec } from '../operations/base/data-policy.ts';
import type { EndpointSlice, Service } from '../operations/base/observed.ts';
import type { Reason } from '../operations/base/reason.ts';
import { shortened } from '../operations/base/text.ts';
import type { Peer } from '../operations/databases/driver.ts';
import { causeOf } from './cause.ts';
import { clientDaemonSet } from './client-pods.ts';
import type { Database, Look } from './database.ts';
import { staysUnarmed, whyUnarmed } from './failover.ts';
import type { DrillOptions } from './options.ts';
import { chooseRoute, type Route } from './route.ts';
import { leadersIn, WEAK, whyMembersAreWeak, whyPodsAreWeak } from './strength.ts';
import { after, waitOut } from './wait.ts';
import { customWorkload } from './workloads/custom.ts';
import { WORKLOADS } from './workloads/index.ts';
import type { Login, Settings, Workload } from './workloads/workload.ts';

export interface Prepared {
  readonly look: Look;
  readonly workload: Workload;
  readonly login: Login;
  readonly settings: Settings;
  readonly singleLeader: boolean;
  readonly route: Route;
  /** The members, with the leader first. */
  readonly peers: readonly [Peer, ...Peer[]];
}

const RETRY_MS = 1000;
/** Image errors that waiting will not fix. */
const IMAGE_ERRORS = ['ImagePullBackOff', 'ErrImageNeverPull', 'InvalidImageName'];

function workloadFor(profile: string | undefined, { workload: file }: DrillOptions, set: string): Workload {
  const builtIn = WORKLOADS.get(profile ?? '');
  if (file !== undefined) return customWorkload(file, builtIn);
  if (builtIn !== undefined) return builtIn;
  throw new OperationError(`there is no built-in workload for ${set}. Supply your own commands with --workload FILE.`);
}

const lacksImage = (database: Database): boolean =>
  database.members.some(({ status }) =>
    [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])].some(({ state }) =>
      IMAGE_ERRORS.includes(state?.waiting?.reason ?? ''),
    ),
  );

async function routeTo(
  context: Context,
  database: Database,
  input: { leader: string | undefined; port: number; wanted: string | undefined },
) {
  const { namespace, members, policies } = database;
  const [{ items: services }, { items: slices }] = await Promise.all([
    context.client.list<Service>({ ...SERVICES, namespace }),
    context.client.list<EndpointSlice>({ ...ENDPOINT_SLICES, namespace }),
  ]);
  // If the DataPolicy declares a leader Service, ask for it by name. That Service is created only once the policy's
  // controller knows the leader. Until then, `chooseRoute` throws and `setUp` retries.
  const managed = policies.find(({ metadata }) => metadata.name === database.name);
  const wanted = input.wanted ?? (input.leader === undefined ? undefined : policySpec(managed).services.leader);
  return chooseRoute({ ...input, wanted, services, slices, members });
}

async function attempt(context: Context, database: Database, options: DrillOptions): Promise<Prepared | Reason> {
  // Arming changes the settings, and may add members.
  const unarmed = await whyUnarmed(context, database);
  if (unarmed !== undefined) return unarmed;
  const look = await database.look();
  const workload = workloadFor(look.profile, options, database.name);
  const weakness = whyMembersAreWeak(look.facts, workload.singleLeader === true);
  if (weakness !== undefined) return weakness;
  const [leader] = leadersIn(look.facts);
  const members = look.session.members.filter(
    ({ name }) => look.facts.length === 0 || look.facts.some((each) => each.name === name),
  );
  const [first, ...others] = members.toSorted((a, b) => Number(b.name === leader) - Number(a.name === leader));
  if (first === undefined) throw new Error('no member is running');
  const singleLeader =
    typeof workload.singleLeader === 'boolean'
      ? workload.singleLeader
      : workload.singleLeader(await workload.settings(look.session, first));
  const leaderless = whyMembersAreWeak(look.facts, singleLeader);
  if (leaderless !== undefined) return leaderless;
  const login = await workload.prepare(look.session, first);
  database.keepOnly(look);
  const route = await routeTo(context, database, {
    leader: singleLeader ? leader : undefined,
    port: login.port,
    wanted: options.service,
  });
  // Read the settings only after `workload.prepare` has created the drill's table, because some are per table.
  const settings = await workload.settings(look.session, first);
  return { look, workload, login, settings, singleLeader, route, peers: [first, ...others] };
}

/** Waits for the database, creates the workload's table, and starts the client pods. Throws OperationError. */
export async function setUp(context: Context, database: Database, options: DrillOptions): Promise<Prepared> {
  const { client, clock } = context;
  workloadFor(database.profile?.name, options, database.name);
  const isLate = after(context, options.startTimeoutMs);
  let isHopeless = false;
  const isOver = (): boolean => isLate() || isHopeless || lacksImage(database);
  let prepared: Prepared | undefined;
  const weakness = await waitOut(context, { isOver, everyMs: RETRY_MS }, async () => {
    const unready = await waitOut(context, { isOver }, () =>
      whyPodsAreWeak(database.setsWithProfile, database.pods.list()),
    );
    const result =
      unready ??
      (await attempt(context, database, options).catch(({ message }: Error) =>
        WEAK.SetUpFailed({ error: shortened(message, 400) }),
      ));
    isHopeless = 'reason' in result && staysUnarmed(result);
    if (!('reason' in result)) prepared = result;
    else context.report({ kind: 'waiting', reason: result.message });
    return 'reason' in result ? result : undefined;
  });
  if (prepared === undefined) {
    const cause = await causeOf(context, database);
    const hint = lacksImage(database) ? '\nLoad the image with "perdure image load", or add --pull.' : '';
    throw new OperationError(
      `the database did not start: ${weakness?.message}${cause === undefined ? '' : `\n${cause.summary}`}${hint}`,
    );
  }
  const [{ pod, container }] = prepared.peers;
  const object = clientDaemonSet(pod, container, { idle: prepared.workload.idle, labels: options.clientLabels });
  await applyManifests([{ source: 'the client pods', object }], { client, clock, fieldManager: 'perdure-drill' });
  return prepared;
}
