import { MAX_STANDBYS } from '../base/standby-set.ts';
import { crd, flag, freeForm, integer, listOf, number, object, observedStatus, strings, text, time } from './schema.ts';

const service = (description: string) => text(description, { maxLength: 63, format: 'k8s-short-name' });

const connection = object('How to reach the database. Whatever is omitted is discovered from the pod.', {
  container: text('The name of the database container.'),
  port: integer('The port that the profile connects to.', { minimum: 1, maximum: 65535 }),
  timeoutSeconds: integer("How long a query may take. Default: the profile's.", { minimum: 1, maximum: 600 }),
  username: text('The user to log in as.'),
  passwordFile: text('A file in the container that holds the password.'),
  passwordVariable: text('An environment variable of the container that holds the password.', {
    pattern: '^[A-Za-z_][A-Za-z0-9_]*$',
  }),
  secret: object(
    'A Secret in this namespace that holds the password. The operator needs permission to get it.',
    {
      name: text('The name of the Secret.'),
      passwordKey: text('The key of the password. Default: password.'),
      usernameKey: text('The key of the user name, if the Secret has one.'),
    },
    { required: ['name'] },
  ),
  tls: object('Connect with TLS. The files are in the container.', {
    enabled: flag('False turns TLS off even if it was discovered. Default true.'),
    caFile: text("The CA bundle that verifies the server's certificate."),
    certFile: text('A client certificate.'),
    keyFile: text('Its private key.'),
    insecureSkipVerify: flag("Do not verify the server's certificate."),
  }),
});

const metrics = listOf(
  'Every series in the result of a query must be within its limits.',
  {
    name: text('How messages name the metric.', { maxLength: 63 }),
    query: text('An instant query in PromQL.', { maxLength: 4096 }),
    min: number('The lowest value that passes.'),
    max: number('The highest value that passes.'),
  },
  ['name', 'query'],
);

const analysis = object(
  "Prometheus queries that must stay within limits during each updated member's soak. They never hold an eviction.",
  {
    prometheus: text("The name that the operator's administrator has given to the Prometheus."),
    metrics: {
      ...metrics,
      minItems: 1,
      maxItems: 16,
      'x-kubernetes-validations': [
        { rule: 'self.all(m, has(m.min) || has(m.max))', message: 'each metric needs min or max' },
      ],
    },
    initialDelaySeconds: integer('How long a member is healthy before the first measurement. Default 0.', {
      minimum: 0,
    }),
    failureLimit: integer('How many measurements of one member may be out of limits. Default 0.', { minimum: 0 }),
    maxAgeSeconds: integer('How old the newest sample behind a query may be. Default 120.', { minimum: 1 }),
  },
  { required: ['prometheus', 'metrics'] },
);

const spec = object('How the StatefulSet is rolled out, drained and scaled down.', {
  sets: strings(
    'The StatefulSets of the database, in the order in which they are updated. They share one permit. Default: the one with the name of the policy.',
    { maxItems: 64, 'x-kubernetes-list-type': 'set' },
  ),
  connection,
  idleSeconds: integer(
    "How often to query the members while there is nothing to do, to record failovers and update metrics. 0 turns it off. Default: the profile's.",
    { minimum: 0 },
  ),
  paused: flag(
    'Start no new step and do not modify the StatefulSet. Unsafe evictions and deletions are still rejected.',
  ),
  labelRoles: flag(
    'Label pods with perdure.dev/role=leader or follower, for Services to select. Members are then queried continuously.',
  ),
  services: object('Services to create for each role. Implies labelRoles.', {
    leader: service('The name of the Service that selects the leader.'),
    follower: service('The name of the Service that selects the followers.'),
  }),
  observeSeconds: integer(
    'How often to query the members during a rollout or disruption, or while roles are labelled. Default 5.',
    { minimum: 1 },
  ),
  rollout: object('The gates that a member must pass before it is disrupted.', {
    maxLag: integer(
      "How far a member may be behind the leader, in the profile's unit (such as bytes, entries or seconds). Default 0.",
      {
        format: 'int64',
        minimum: 0,
      },
    ),
    soakSeconds: integer('How long a member must stay healthy before the next one is disrupted. Default 10.', {
      minimum: 0,
    }),
    requireBackupSeconds: integer(
      'Start a rollout only if a backup of at most this age has passed a restore test. A BackupSchedule for the StatefulSet then takes and tests one.',
      { minimum: 1 },
    ),
    pauseBeforeLeader: flag('Hold the rollout before the leader is switched over or updated.'),
    allowDowntime: flag(
      'Continue even if writes must stop for a while, because the quorum is lost or no switchover is possible.',
    ),
    allowDataLoss: flag('Allow the restart of a leader that would come back without its data, as suits a cache.'),
    allowUnchecked: flag(
      'Allow a restart although a check of the next start cannot run, or no copy of the data can be kept.',
    ),
    analysis,
  }),
  failover: object('What happens when the leader of a PostgreSQL database is lost.', {
    enabled: flag('Make commits wait for a standby, and let the operator promote one in place of a lost leader.'),
    standbys: integer(
      'How many standbys the operator runs beside a single server. They serve reads through services.follower, which then defaults to POLICY-follower. Default 0.',
      { minimum: 0, maximum: MAX_STANDBYS },
    ),
  }),
  certificates: object("What happens when a certificate in one of the pod's Secrets is renewed.", {
    reload: flag('Make the server reload it, and check that it is presented to clients.'),
    restart: flag('Restart a member, through the gates of an eviction, if a reload has no effect. Default true.'),
  }),
  scaleUp: object(
    'What happens to the pods that a scale-up adds. A profile that cannot add members ignores it.',
    {
      join: flag(
        'Add them to the membership, one at a time. The claims that a scale-down leaves are kept under other names.',
      ),
      rebalance: flag('Then give them their share of the data. Needs join.'),
      maxMiBPerSecond: integer('How fast data may move between members. Default 50.', { minimum: 1 }),
      selfJoinSeconds: integer(
        'How long a new pod may take to join by itself, before the policy adds it. Default 20.',
        {
          minimum: 0,
        },
      ),
    },
    {
      'x-kubernetes-validations': [
        {
          rule: '!has(self.rebalance) || !self.rebalance || (has(self.join) && self.join)',
          message: 'rebalance needs join',
        },
      ],
    },
  ),
});

const reason = {
  reason: text('The message as a stable CamelCase code, such as MemberLagging.'),
  subject: text('The name of the pod or StatefulSet that the message is about.'),
  params: freeForm('The names and figures in the message.'),
  override: text('The command that overrides the hold once.'),
};

const lastStep = {
  done: flag('Whether the database reports the wanted state.'),
  blocked: flag('Whether it cannot advance until something changes.'),
  remaining: number('How many partitions, shards or slots are left.'),
  progress: freeForm('What is left to do, or why it is blocked: reason, params and message.'),
  error: text('Why the last step failed.'),
  state: text('What the profile needs for the next step, or to undo the action.'),
  volumes: strings('The PersistentVolumes that a drain has retained.'),
};

const status = observedStatus('What the policy is doing.', {
  phase: text('Settled, Updating, Waiting, Held or Paused.'),
  message: text('Why the policy is in this phase. The wording may change; programs should use reason and params.'),
  ...reason,
  revision: text('The revision that the members run, or are being updated to.'),
  permit: object('The one member that may be disrupted.', {
    member: text('The name of the pod.'),
    uid: text('The UID of the pod that may be deleted.'),
    reason: text('Update (a rollout), Leave (a scale-down), Stop (an eviction or deletion) or LetGo (an override).'),
    since: time('When the permit was granted.'),
    beside: strings(
      'Members that were already down when the gates were overridden. The permit lasts until they are back too.',
    ),
    voters: integer('The number of voters before this member was removed from the membership.'),
    wellSince: time('When the member became healthy again.'),
    followedUp: flag("Whether the profile's afterStart was started for the new pod."),
  }),
  restart: object("The copy of a leader's data that is kept while a rollout restarts it.", {
    member: text('The name of the pod.'),
    uid: text('The UID of the pod that had the data.'),
    phase: text('Kept, PuttingBack (it has started with other data) or Failed (the copy could not be put back).'),
    path: text('The directory of the copy, in the container.'),
    source: text('The files that it was made from.'),
    items: integer('How many keys without an expiry it has.'),
  }),
  heldEvictions: listOf(
    'The members whose eviction was refused in the last ten minutes, and that have not stopped since.',
    {
      member: text('The name of the pod.'),
      uid: text('Its UID.'),
      node: text('Its node.'),
      user: text('Who asked for the eviction.'),
      reason: text('The message as a stable CamelCase code.'),
      message: text('Why it was refused.'),
      since: time('When it was first refused.'),
      lastRefusedAt: time('When this entry was last renewed, which happens at most every two minutes.'),
    },
  ),
  approval: object('What the latest permit relied on. It stays after the permit has ended.', {
    member: text('The name of the pod.'),
    reason: text('As in the permit.'),
    time: time('When the permit was granted.'),
    evidence: listOf('The facts that were read, for up to 50 members. An override has none.', {
      member: text('The member that they are about.'),
      observedAt: time('When they were read.'),
      facts: freeForm('The known facts, by their names in a DataProfile, and whether the pod was Ready.'),
    }),
    notChecked: strings('Which of identity, link, writes, commit and soleCopies were not read for every member.'),
  }),
  health: object('The assessment of the database, as perdure why makes it.', {
    state: text('healthy, degraded, failing or unknown.'),
    problems: listOf('Up to 20 problems and unknown facts, the most severe first.', {
      severity: text('blocking, warning or risk.'),
      member: text('The name of the pod, if the problem is about one.'),
      reason: reason.reason,
      params: reason.params,
      message: text('The problem, for people.'),
    }),
    notChecked: strings('What the profile does not report.'),
    observedAt: time('The time of the query that last changed the assessment.'),
  }),
  history: listOf(
    "The data last seen on each shard's leader. A leader that comes back without it holds every disruption.",
    {
      shard: text('The shard, if the database has several.'),
      setUid: text('The UID of the StatefulSet. A new StatefulSet on the same claim inherits the record.'),
      member: text('The name of the pod.'),
      identity: text('The ID of the data set, such as the system identifier.'),
      term: number('Its term.'),
      position: number('The highest position seen.'),
      items: number('For Redis, the number of keys without an expiry.'),
      observedAt: time('When this was recorded.'),
      replicated: flag('Whether a follower has been seen. Several leaders are then a split brain.'),
      survivors: strings('Members that may still have data whose loss was accepted.'),
      lost: freeForm('Set while the leader does not have this data: reason, params and message.'),
    },
  ),
  locations: listOf(
    "Where each StatefulSet's data was last seen. A workload that would replace it without that data is refused.",
    {
      statefulSet: text('The name of the StatefulSet.'),
      setUid: text('Its UID.'),
      podUid: text('The UID of the pod that had the data.'),
      claim: text('The name of the claim.'),
      claimUid: text('Its UID. The record applies while this claim exists.'),
      directory: text('The data directory in the container.'),
      path: text('Its path within the claim.'),
      configured: strings("The data directories that the pod's settings named."),
      fileOptions: strings('The options that chose which files the server loads.'),
      image: text("The database's image."),
      version: text('The version that the server reported.'),
      revision: text("The pod's revision."),
      parts: freeForm('The volumes of paths that are stored apart from the data directory.'),
      reported: freeForm('What the server reported about its files and memory.'),
      protocol: text('The kind of server, as its clients see it.'),
      release: text('The Helm release or application that the StatefulSet belongs to.'),
      component: text('Its component label.'),
      serviceName: text('Its governing Service.'),
      database: text('The database that its variables name.'),
      restoredBy: text('The token of the restore that created it.'),
      beside: strings('The workloads that have run beside it, or that an override has allowed.'),
    },
  ),
  action: object('The long action in progress. While it exists, no other member is disrupted.', {
    name: text('beforeStop, afterStart, drain, cancelDrain, afterLeave or afterRollout.'),
    profile: text('The profile that runs it.'),
    member: text('The name of the pod.'),
    uid: text('For beforeStop, the UID of the pod.'),
    id: text("The member's ID in the database."),
    since: time('When it started.'),
    wantedAt: time('For beforeStop, when a rollout or a client last wanted the restart. It is undone a minute later.'),
    ...lastStep,
  }),
  scaleUp: object('The progress of scale-ups. Present while spec.scaleUp.join is set.', {
    members: listOf('The standing of each member.', {
      name: text('The name of the pod.'),
      state: text(
        'Joining, Balancing (it is still to get its share of the data), Joined, Abandoned (its join was overridden), or Away (its claims may hold stale data).',
      ),
    }),
    action: object('The action in progress. It waits while a member is disrupted.', {
      name: text('setAside, join, cancelJoin, rebalance or cancelRebalance.'),
      profile: text('The profile that runs it.'),
      member: text('The name of the pod.'),
      uid: text('For setAside, the UID of the pod that has the old claims.'),
      since: time('When it started.'),
      ...lastStep,
    }),
  }),
  analysis: object('The judging of the member that was updated last. It ends when its metrics have passed.', {
    member: text('The name of the pod.'),
    revision: text('The revision that it was updated to.'),
    healthySince: time('When it became healthy.'),
    passingSince: time('The start of the present run of good measurements.'),
    measuredAt: time('The last good measurement.'),
    failures: integer('How many measurements were out of limits.'),
    values: listOf("Each metric's last value that was closest to a limit, or furthest beyond it.", {
      name: text('The name of the metric.'),
      value: number('The value.'),
    }),
    breach: object('The measurement that holds this revision for good.', {
      name: text('The name of the metric.'),
      value: number('Its value.'),
      limit: number('The limit that it passed.'),
    }),
  }),
  formerMembers: listOf('The members that have left the database, and cannot rejoin with the claims that they had.', {
    name: text('The name of the pod.'),
    leftAt: time('When its removal was approved.'),
  }),
  renewals: listOf('The members that do not present the certificate that their Secret has.', {
    member: text('The name of the pod.'),
    serial: text('The serial number of the certificate in the Secret.'),
    since: time('When the policy began to reload it.'),
    restartedPod: text('The UID of the pod that was restarted for it.'),
  }),
  afterRolloutDue: flag("Whether the profile's afterRollout is still to run."),
  profile: text('The profile that the members were last queried with.'),
  unit: text('The unit of lags.'),
  handOvers: integer('Switchovers requested since a member was last disrupted.'),
  members: listOf('What each member last reported. Unknown values are omitted.', {
    name: text('The name of the pod.'),
    role: text('leader or follower.'),
    term: number('Increases with each change of leader: the Raft term, or the PostgreSQL timeline.'),
    lagReceived: number("How much of the leader's log it has not received."),
    lagApplied: number('How much it must still apply before it can take over.'),
    version: text('The version of the database.'),
    format: text('The version of its on-disk data format.'),
    voters: number('How many voters it counts.'),
    shard: text('The part of the data that it leads or follows.'),
    healthy: flag("The database's verdict on whether it serves and has caught up."),
    recovering: flag('Whether it is replaying its log or copying data.'),
    mayStop: flag('Whether it could stop without losing data or the quorum.'),
    silent: text('The error, if the query failed.'),
    observedAt: time('When it was queried.'),
  }),
  failover: object('The standbys that commits wait for. The condition CanFailOver summarizes it.', {
    leader: text('The pod that the workload starts as the leader.'),
    term: integer('Increases before each change of the wait, and before each promotion.', { format: 'int64' }),
    firstTerm: integer('The term since which the leader has had its present data.', { format: 'int64' }),
    armed: flag('Every acknowledged commit is on one of the standbys, and no other server can acknowledge one.'),
    standbys: listOf('The standbys that a failover has to detach.', {
      member: text('The name of the pod.'),
      name: text('The name under which it acknowledges commits.'),
      claimUid: text('The UID of its claim.'),
    }),
    identity: text("The database's system identifier."),
    timeline: integer("The leader's timeline.", { format: 'int64' }),
    port: integer("The leader's port."),
    directory: text("The leader's data directory."),
    revision: text('The revision of the last leader pod that served.'),
    podUid: text("The UID of the leader's pod when the operator last checked its data."),
    restarts: integer("The restart count of the leader's container at that time."),
    formerAddress: text("The leader's address before the last promotion."),
    observedAt: time('When the operator last checked it. CanFailOver is unknown 3 minutes later.'),
    mark: object("The end of the leader's log at about that time. It shows a later rollback of the leader's volume.", {
      identity: text("The database's system identifier."),
      timeline: integer('The timeline of that log.', { format: 'int64' }),
      position: integer('The position in bytes.', { format: 'int64' }),
      digest: text('A digest of the last bytes before that position.'),
    }),
  }),
  leader: object('The last known leader. Set while roles are labelled.', {
    member: text('The name of the pod.'),
    term: integer('Its term.', { format: 'int64' }),
  }),
  leaders: listOf('The last known leader of each shard. A change is recorded in the timeline.', {
    member: text('The name of the pod.'),
    term: integer('Its term.', { format: 'int64' }),
    shard: text('Its shard, if the database has several.'),
  }),
  formats: listOf('The data formats that each image was observed with. They block unsafe downgrades.', {
    image: text('The database image.'),
    formats: strings('The formats that it has run on.'),
  }),
  timeline: listOf('The last 30 actions and holds, oldest first.', {
    time: time('When it happened.'),
    says: text('The message.'),
    ...reason,
  }),
  conditions: {
    ...listOf(
      'Settled is true when nothing is left to do. ServicesKept is true when the role Services exist. Healthy is true when every member answered and the database has no problem. CanFailOver is present while failover is enabled, and StandbysReady while the operator runs standbys. Guarded is present, and false, while the webhooks do not cover the policy. Ready, Reconciling and Stalled summarize them for GitOps tools.',
      {
        type: text(
          'Settled, ServicesKept, Healthy, CanFailOver, StandbysReady, Guarded, Ready, Reconciling or Stalled.',
        ),
        status: text('True or False. Healthy and Ready can also be Unknown.'),
        reason: text(
          'For Settled, the phase. For ServicesKept, Kept or Failed. For Healthy, the reason of the most severe problem. For the others, the reason of the phase or of that problem.',
        ),
        message: text('Details for people.'),
        lastTransitionTime: time('When the status last changed.'),
      },
      ['type', 'status'],
    ),
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': ['type'],
  },
});

export const DATA_POLICY_CRD = crd({
  kind: 'DataPolicy',
  plural: 'datapolicies',
  scope: 'Namespaced',
  statusSubresource: true,
  columns: [
    { name: 'Phase', type: 'string', jsonPath: '.status.phase' },
    { name: 'Away', type: 'string', jsonPath: '.status.permit.member' },
    { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
    { name: 'Message', type: 'string', jsonPath: '.status.message', priority: 1 },
    { name: 'Health', type: 'string', jsonPath: '.status.health.state' },
  ],
  schema: object("Makes rollouts, drains and scale-downs of a database's StatefulSets replication-aware.", {
    spec,
    status,
  }),
});
