import type { ApiServer } from '../../apiserver/server.ts';
import { sleep } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import { NO_EVENTS } from '../../client/events.ts';
import type { PodExec } from '../../client/exec.ts';
import { InformerFactory } from '../../client/informer-factory.ts';
import { LocalClient } from '../../client/local.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';
import { judgeWith } from '../../cluster/data-guard.ts';
import { claimKeeper } from '../../operations/custody/left-claims.ts';
import type { MemberTransport } from '../../operations/members/index.ts';
import { MemberTimeout } from '../../operations/members/transport.ts';
import { DATA_POLICIES, DataPolicies, Guard } from '../../operations/policy/index.ts';
import type { SeededRandom } from '../time/seeded-random.ts';
import type { Program } from '../world/program.ts';
import type { World } from '../world/world.ts';
import { asWebhook } from './as-webhook.ts';
import { Database } from './database.ts';
import { type Dialect, EXEC } from './dialects.ts';
import { ShardedDatabase } from './sharded.ts';

/** Name of the StatefulSet that runs the database, and of its DataPolicy. */
export const DATABASE = 'database';
const SET_KEY = `apps/statefulsets/default/${DATABASE}`;
const PAUSE_MS = 100;
const SILENT_AFTER_MS = 5_000;

const tagOf = ({ history }: World, member: string, podUid: string): string => {
  const pods = history.versions(`core/pods/default/${member}`).map(({ object }) => object);
  return pods.findLast((each) => each?.metadata.uid === podUid)?.spec.containers[0].image.split(':')[1] ?? '1';
};

const surroundingsIn = ({ history, journal }: World) => ({
  isKnown: (member: string, podUid: string) => history.now(`core/pods/default/${member}`)?.metadata.uid === podUid,
  recordEvent: (what: string, detail: string) => journal.add({ kind: 'data', what, detail }),
});

/** Notifies a database when its members' containers start and exit. */
function following<T extends Pick<Database, 'isMember' | 'started' | 'ended'>>({ journal }: World, database: T): T {
  journal.on((entry) => {
    if (entry.kind !== 'started' && entry.kind !== 'exited') return;
    const { pod, podUid, init } = entry.container;
    if (init || !database.isMember(pod)) return;
    if (entry.kind === 'started') database.started(pod, podUid);
    else database.ended(pod, podUid);
  });
  return database;
}

export function databaseOf(dialect: Dialect, world: World): Database {
  const database = new Database(DATABASE, dialect, world.clock, {
    ...surroundingsIn(world),
    versionOf: (member, podUid) => Number(tagOf(world, member, podUid)),
    replicas: () => world.history.now(SET_KEY)?.spec.replicas ?? 0,
  });
  return following(world, database);
}

export function shardedDatabaseOf(world: World, random: SeededRandom): ShardedDatabase {
  const database = new ShardedDatabase(world.clock, random, {
    ...surroundingsIn(world),
    versionOf: (member, podUid) => tagOf(world, member, podUid),
    isWanted(member) {
      const [, set, ordinal] = /^(.*)-(\d+)$/.exec(member) ?? [];
      return Number(ordinal) < world.history.now(`apps/statefulsets/default/${set}`)?.spec.replicas;
    },
  });
  return following(world, database);
}

/** The database that a pod is a member of. */
export type DatabaseOfPod = (namespace: string, pod: string) => Pick<Database, 'runsAs' | 'answer'> | undefined;

/**
 * Creates the transport through which `program` queries database members. A real query passes through the API server
 * and the member's node, so a simulated query times out if either is unreachable. `isCut` returns true while `program`
 * cannot reach the API server.
 */
function memberTransport(
  program: Program,
  members: DatabaseOfPod,
  world: World,
  isCut: () => boolean,
): MemberTransport {
  const { clock, random } = program;
  const silence = async (): Promise<never> => {
    await sleep(clock, SILENT_AFTER_MS);
    throw new MemberTimeout(`no answer within ${SILENT_AFTER_MS / 1000} s`);
  };
  const transport: MemberTransport = {
    pause: () => sleep(clock, PAUSE_MS),
    async http({ metadata, spec }, _port, path, post) {
      await sleep(clock, random.int(1, 20));
      if (isCut() || world.machines.get(spec.nodeName ?? '')?.endpoint === null) return silence();
      const { name = '', namespace = '', uid = '' } = metadata;
      const database = members(namespace, name);
      if (!database?.runsAs(name, uid)) throw new Error('connection refused');
      const answer = database.answer(name, path, post);
      await sleep(clock, random.int(1, 20));
      return isCut() ? silence() : answer;
    },
    exec: async (pod, _container, command) => String(await transport.http(pod, 0, EXEC, command)),
  };
  return transport;
}

/** Installs the DataPolicy admission guard in a running API server, as `perdure up` does, or as a webhook. */
export function guardData(
  server: ApiServer,
  program: Program,
  members: DatabaseOfPod,
  world: World,
  isWebhook = false,
): void {
  const { clock } = program;
  const user = { name: 'system:perdure-data-policy', groups: ['system:masters'] };
  const client = program.guard(new LocalClient(server.resources, user));
  const informers = new InformerFactory(client, clock);
  const guard = new Guard({
    client,
    informers,
    clock,
    transport: memberTransport(program, members, world, () => false),
  });
  const loaded = Promise.all([DATA_POLICIES, STATEFUL_SETS].map((each) => informers.informer(each).start())).then(
    () => guard,
  );
  const judge = judgeWith(loaded);
  server.judgeBy(isWebhook ? asWebhook(judge, world) : judge);
}

interface PoliciesOptions {
  readonly program: Program;
  readonly informers: InformerFactory;
  readonly client: Client;
  readonly members: DatabaseOfPod;
  readonly world: World;
}

/** Runs the DataPolicy controller outside the API server, as `perdure operator` does. */
export function carryOutPolicies({ program, informers, client, members, world }: PoliciesOptions): void {
  const transport = memberTransport(
    program,
    members,
    world,
    () => !world.server.up || world.policies?.link.cut !== 'none',
  );
  const policies = new DataPolicies({
    client,
    informers,
    clock: program.clock,
    transport,
    events: NO_EVENTS,
    keepClaims: claimKeeper({ client: client as Client & PodExec, clock: program.clock, random: program.random }),
    onError: (key, error) =>
      world.journal.add({ kind: 'trouble', program: program.name, detail: `${key}: ${(error as Error).message}` }),
  });
  void policies.start();
}
