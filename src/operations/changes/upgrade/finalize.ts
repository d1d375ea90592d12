// The steps that finalize an upgrade once all members run the new release series.
import { podsIn } from '../../backup/pods/claims.ts';
import { type Context, failedTo } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { askAny, type Session } from '../../databases/driver.ts';
import { Client as Kafka } from '../../databases/kafka/client.ts';
import { askAll, LOGIN, mongosh } from '../../databases/mongodb/client.ts';
import { loginTo } from '../../databases/mysql/client.ts';
import { shell } from '../../databases/shell/script.ts';
import { compare } from '../../databases/upgrade-paths.ts';
import { credentialsIn, type DataProfile, memberTransport, runningOf } from '../../members/index.ts';
import { openSession } from '../../members/session.ts';
import { raiseFeatures } from './kafka-features.ts';

interface Finalizer {
  readonly description: string;
  /**
   * True if this step must also run before an upgrade, on the old version. Otherwise the new version will not start.
   */
  readonly isPrerequisite?: boolean;
  /** Finalizes the upgrade to `series`. It is safe to run more than once. */
  run(session: Session, series: string): Promise<unknown>;
}

const PATIENT = { timeoutMs: 3_600_000, maxBytes: 64 * 2 ** 20 };
const MARIADB_UPGRADE = 'connect "$(command -v mariadb-upgrade || command -v mysql_upgrade)" --skip-write-binlog >&2';

const mariadb: Finalizer = {
  description: 'run mariadb-upgrade on each member',
  async run(session) {
    for (const member of session.members.toReversed())
      await session.exec(member, shell([...loginTo('mariadb'), MARIADB_UPGRADE]), PATIENT);
  },
};

/** Keyed by profile name. */
export const FINALIZERS: Readonly<Record<string, Finalizer>> = {
  mongodb: {
    description: 'raise featureCompatibilityVersion',
    async run(session, series) {
      const { pod } = (await askAll(session)).find(({ state }) => state === 'PRIMARY' || state === 'STANDALONE') ?? {};
      const primary = session.members.find(({ name }) => name === pod);
      if (primary === undefined) throw new Error('no member is the primary');
      const command = { setFeatureCompatibilityVersion: series, ...(compare(series, '7') >= 0 && { confirm: true }) };
      await session.exec(
        primary,
        shell([...LOGIN, mongosh(`open(LOCAL).admin.runCommand(${JSON.stringify(command)});`)]),
        PATIENT,
      );
    },
  },
  kafka: {
    description: 'raise the metadata version and the other feature levels, except that a static quorum stays static',
    run: async (session, series) => raiseFeatures(await Kafka.of(session), series),
  },
  rabbitmq: {
    description: 'enable all stable feature flags',
    isPrerequisite: true,
    run: (session) =>
      askAny(session.members, (member) =>
        session.exec(member, shell(['rabbitmqctl enable_feature_flag all']), PATIENT),
      ),
  },
  mariadb,
  'mariadb-galera': mariadb,
};

/** Runs the database's finalization step, if it has one. @throws OperationError if the step fails */
export async function finalize(
  context: Context,
  [first, ...rest]: readonly [StatefulSet, ...StatefulSet[]],
  profile: DataProfile,
  series: string,
): Promise<void> {
  const finalizer = FINALIZERS[profile.name];
  if (finalizer === undefined) return;
  const { client, clock } = context;
  const namespace = first.metadata.namespace ?? '';
  const pods = await podsIn(context, namespace);
  const running = (set: StatefulSet) => ({ set, pods: runningOf(set, pods) });
  const access = {
    profile,
    transport: memberTransport(client, clock),
    sets: [running(first), ...rest.map(running)] as const,
    credentials: () => credentialsIn(client, namespace, profile.connection ?? {}),
  };
  await finalizer
    .run(await openSession(access, 'action'), series)
    .catch(failedTo(context, `could not ${finalizer.description}`));
}
