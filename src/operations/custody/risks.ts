// The risks that a user can accept for one run, with `--accept ID`. Every refusal that can be overridden names one.
import { type Context, OperationError } from '../base/context.ts';

interface Risk {
  /** What may happen if the risk is accepted, for the manual. */
  readonly harm: string;
  /** The commands that refuse because of it. */
  readonly commands: string;
}

const RESTARTS = 'every change that restarts a member';

export const RISKS = {
  downtime: {
    harm: 'A member stops although writes depend on it, such as the last synchronous replica. A disruption budget or DataPolicy still applies.',
    commands: `${RESTARTS}, \`restore --in-place\`, \`volumes use\``,
  },
  'side-effects': {
    harm: 'A restarted member may not come back, may get another image or other settings, or may apply changes that it was holding back.',
    commands: `${RESTARTS}, \`restore --overwrite\`, \`switchover --to-context\``,
  },
  'role-reset': {
    harm: 'A restart may undo a manual failover, or leave two leaders for a while.',
    commands: RESTARTS,
  },
  'unmounted-files': {
    harm: 'Some files on claims are no longer mounted where they were.',
    commands: '`recreate`, `switchover --to-context`',
  },
  'dropped-files': {
    harm: 'A restart deletes files that are not on a claim, such as those in an emptyDir.',
    commands: '`recreate`',
  },
  'broken-connections': {
    harm: 'Clients or other members can no longer reach a member through a Service, a NetworkPolicy or its DNS name.',
    commands: '`recreate`, `migrate`, `restore --in-place`, `volumes use`',
  },
  'replica-data': {
    harm: 'A replica loses data that the leader lacks.',
    commands: '`rebuild`, `upgrade`, `migrate`, `restore --in-place`, `volumes use`, `switchover --to-context`',
  },
  'volatile-data': {
    harm: 'A member stops although some of its data is only in memory or outside its claims, or a restore lacks the rows of unlogged or `MEMORY` tables. It has the effect of `rollout.allowDataLoss` for one run.',
    commands: `${RESTARTS}, \`switchover\`, \`restore\`, \`volumes use\`, \`protect --failover\``,
  },
  'other-server': {
    harm: 'A second database server in the pod, which the backup leaves out, may restart without its data.',
    commands: '`restore --in-place`',
  },
  'later-writes': {
    harm: 'Writes since the volumes were replaced, or since a leader started with other data, leave service. They stay on kept volumes, or beside the copy.',
    commands: '`volumes use`, a change that finishes an interrupted restart or migration',
  },
  'stale-replicas': {
    harm: 'Replicas in another StatefulSet go on serving the data that the primary had before.',
    commands: '`restore --in-place`, `volumes use`',
  },
  'absent-members': {
    harm: 'A replica that was scaled away keeps the old password. If it returns on its claim, it serves old data and cannot replicate.',
    commands: '`rotate`',
  },
  'data-loss': {
    harm: 'A recorded loss of data is accepted for good, also in a DataPolicy. Followers may then discard the lost writes.',
    commands: 'every change',
  },
  'lost-commits': {
    harm: 'A standby replaces a leader that does not answer, although it may lack acknowledged commits. If the old leader still runs, it may go on acknowledging commits until its node reaches the API server again. Its volume is kept. With `protect --no-failover`, a leader that has lost data takes writes again.',
    commands: '`switchover`, `protect`, `restore --protect`',
  },
  'only-copy': {
    harm: 'Kept volumes are deleted although they may hold the only copy of some data.',
    commands: '`volumes release`',
  },
  'sort-order': {
    harm: 'A PostgreSQL image may sort text differently. Its indexes may give wrong results until the upgrade has rebuilt them.',
    commands: '`upgrade`',
  },
  'replication-progress': {
    harm: 'PostgreSQL forgets the position of replication origins, logical slots or subscriptions. Logical replication may then skip changes, or apply them twice.',
    commands: '`upgrade`, `migrate`, `restore --in-place`, `volumes use`, `switchover --to-context`',
  },
  'locked-accounts': {
    harm: 'Some clients can no longer log in, such as those that keep an old password, or accounts of MySQL that use `mysql_native_password`.',
    commands: '`rotate`, `upgrade`, `migrate`, `restore`, `volumes use`',
  },
  'unsupported-upgrade': {
    harm: "The upgrade breaks a rule of the database's vendor. It may stop halfway with no way back, or leave data without replicas.",
    commands: '`upgrade`, `migrate`',
  },
  'unchecked-prerequisite': {
    harm: 'A prerequisite that Perdure cannot check may be unmet, so the upgrade may stop halfway. Check it yourself first.',
    commands: '`upgrade`, `migrate`',
  },
  'own-credentials': {
    harm: "Your own store credentials are copied into a Secret, where all who can read the namespace's Secrets get them.",
    commands: '`restore --protect`, `restore --standby`',
  },
  'stored-passwords': {
    harm: 'A file in which a server has stored a password goes to the store unencrypted.',
    commands: '`backup`, `protect`, `restore --in-place --overwrite`, `switchover --to-context`',
  },
  'open-network': {
    harm: 'A restored or migrated database is reachable by clients that could not reach its source, or can connect to what its source uses.',
    commands: '`restore`, `migrate`, `switchover --to-context`',
  },
  'other-data': {
    harm: 'A restore may give you older, fewer or other data than you asked for.',
    commands: '`restore`, `switchover --to-context`',
  },
  'other-definitions': {
    harm: 'A standby takes over although it has other tables, indexes, routines or views than its source, as after a change that was not logged.',
    commands: '`switchover --to-context`',
  },
  'partial-backup': {
    harm: 'A backup lacks some of the data, such as the messages of a running RabbitMQ.',
    commands: '`backup`, `protect`, `upgrade`, `migrate`',
  },
  'changed-settings': {
    harm: 'The new server has other settings that change the results of queries, such as the time zone. A promoted standby may have older configuration files, including its rules of access.',
    commands: '`migrate`, `restore --protect`',
  },
} as const satisfies Readonly<Record<string, Risk>>;

export type RiskId = keyof typeof RISKS;

export interface Acceptance {
  /** The risks that the user accepts for this run. A refusal names the ID that overrides it. */
  readonly accept?: readonly RiskId[] | undefined;
}

export const accepts = ({ accept = [] }: Acceptance, id: RiskId): boolean => accept.includes(id);

/** The words that tell the user how to accept a risk, such as `--accept downtime`. */
export const flagFor = (id: RiskId): string => `--accept ${id}`;

/**
 * Stops the operation at a harm that it foresees and cannot prevent. Call it before anything has changed.
 * @param harm what would happen, as a sentence without its full stop
 * @throws OperationError unless the user has accepted the risk
 */
export function refuseUnlessAccepted(context: Pick<Context, 'accepted' | 'warn'>, id: RiskId, harm: string): void {
  if (!context.accepted?.includes(id)) throw new OperationError(`${harm}. To go on anyway, pass ${flagFor(id)}`);
  context.warn('accepted', harm);
}

/** Reports that a backup is incomplete. It is stored anyway, because that is better than none. */
export function reportPartial(context: Pick<Context, 'accepted' | 'warn' | 'harm'>, lack: string): void {
  if (context.accepted?.includes('partial-backup')) context.warn('accepted', lack);
  else context.harm('lost-data', `${lack}. If that is expected, pass ${flagFor('partial-backup')}`);
}

/**
 * Returns a context that carries the accepted risks to the code that stops members.
 * @throws OperationError if an ID is unknown
 */
export function accepting(context: Context, options: Acceptance): Context {
  const ids = Object.keys(RISKS) as RiskId[];
  const unknown = options.accept?.find((id) => !ids.includes(id));
  if (unknown !== undefined) throw new OperationError(`"${unknown}" is not a risk ID. Choose from: ${ids.join(', ')}`);
  return { ...context, accepted: ids.filter((id) => accepts(options, id)) };
}
