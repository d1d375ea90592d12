# The output of "perdure crds datapolicies". Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: datapolicies.perdure.dev
spec:
  group: perdure.dev
  scope: Namespaced
  names:
    kind: DataPolicy
    listKind: DataPolicyList
    plural: datapolicies
    singular: datapolicy
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Phase
          type: string
          jsonPath: .status.phase
        - name: Away
          type: string
          jsonPath: .status.permit.member
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Message
          type: string
          jsonPath: .status.message
          priority: 1
        - name: Health
          type: string
          jsonPath: .status.health.state
      schema:
        openAPIV3Schema:
          description: Makes rollouts, drains and scale-downs of a database's StatefulSets replication-aware.
          type: object
          properties:
            spec:
              description: How the StatefulSet is rolled out, drained and scaled down.
              type: object
              properties:
                sets:
                  description: "The StatefulSets of the database, in the order in which they are updated. They share one permit. Default: the one with the name of the policy."
                  type: array
                  items:
                    type: string
                  maxItems: 64
                  x-kubernetes-list-type: set
                connection:
                  description: How to reach the database. Whatever is omitted is discovered from the pod.
                  type: object
                  properties:
                    container:
                      description: The name of the database container.
                      type: string
                    port:
                      description: The port that the profile connects to.
                      type: integer
                      minimum: 1
                      maximum: 65535
                    timeoutSeconds:
                      description: "How long a query may take. Default: the profile's."
                      type: integer
                      minimum: 1
                      maximum: 600
                    username:
                      description: The user to log in as.
                      type: string
                    passwordFile:
                      description: A file in the container that holds the password.
                      type: string
                    passwordVariable:
                      description: An environment variable of the container that holds the password.
                      type: string
                      pattern: ^[A-Za-z_][A-Za-z0-9_]*$
                    secret:
                      description: A Secret in this namespace that holds the password. The operator needs permission to get it.
                      type: object
                      properties:
                        name:
                          description: The name of the Secret.
                          type: string
                        passwordKey:
                          description: "The key of the password. Default: password."
                          type: string
                        usernameKey:
                          description: The key of the user name, if the Secret has one.
                          type: string
                      required:
                        - name
                    tls:
                      description: Connect with TLS. The files are in the container.
                      type: object
                      properties:
                        enabled:
                          description: False turns TLS off even if it was discovered. Default true.
                          type: boolean
                        caFile:
                          description: The CA bundle that verifies the server's certificate.
                          type: string
                        certFile:
                          description: A client certificate.
                          type: string
                        keyFile:
                          description: Its private key.
                          type: string
                        insecureSkipVerify:
                          description: Do not verify the server's certificate.
                          type: boolean
                idleSeconds:
                  description: "How often to query the members while there is nothing to do, to record failovers and update metrics. 0 turns it off. Default: the profile's."
                  type: integer
                  minimum: 0
                paused:
                  description: Start no new step and do not modify the StatefulSet. Unsafe evictions and deletions are still rejected.
                  type: boolean
                labelRoles:
                  description: Label pods with perdure.dev/role=leader or follower, for Services to select. Members are then queried continuously.
                  type: boolean
                services:
                  description: Services to create for each role. Implies labelRoles.
                  type: object
                  properties:
                    leader:
                      description: The name of the Service that selects the leader.
                      type: string
                      maxLength: 63
                      format: k8s-short-name
                    follower:
                      description: The name of the Service that selects the followers.
                      type: string
                      maxLength: 63
                      format: k8s-short-name
                observeSeconds:
                  description: How often to query the members during a rollout or disruption, or while roles are labelled. Default 5.
                  type: integer
                  minimum: 1
                rollout:
                  description: The gates that a member must pass before it is disrupted.
                  type: object
                  properties:
                    maxLag:
                      description: How far a member may be behind the leader, in the profile's unit (such as bytes, entries or seconds). Default 0.
                      type: integer
                      format: int64
                      minimum: 0
                    soakSeconds:
                      description: How long a member must stay healthy before the next one is disrupted. Default 10.
                      type: integer
                      minimum: 0
                    requireBackupSeconds:
                      description: Start a rollout only if a backup of at most this age has passed a restore test. A BackupSchedule for the StatefulSet then takes and tests one.
                      type: integer
                      minimum: 1
                    pauseBeforeLeader:
                      description: Hold the rollout before the leader is switched over or updated.
                      type: boolean
                    allowDowntime:
                      description: Continue even if writes must stop for a while, because the quorum is lost or no switchover is possible.
                      type: boolean
                    allowDataLoss:
                      description: Allow the restart of a leader that would come back without its data, as suits a cache.
                      type: boolean
                    allowUnchecked:
                      description: Allow a restart although a check of the next start cannot run, or no copy of the data can be kept.
                      type: boolean
                    analysis:
                      description: Prometheus queries that must stay within limits during each updated member's soak. They never hold an eviction.
                      type: object
                      properties:
                        prometheus:
                          description: The name that the operator's administrator has given to the Prometheus.
                          type: string
                        metrics:
                          description: Every series in the result of a query must be within its limits.
                          type: array
                          items:
                            type: object
                            properties:
                              name:
                                description: How messages name the metric.
                                type: string
                                maxLength: 63
                              query:
                                description: An instant query in PromQL.
                                type: string
                                maxLength: 4096
                              min:
                                description: The lowest value that passes.
                                type: number
                              max:
                                description: The highest value that passes.
                                type: number
                            required:
                              - name
                              - query
                          minItems: 1
                          maxItems: 16
                          x-kubernetes-validations:
                            - rule: self.all(m, has(m.min) || has(m.max))
                              message: each metric needs min or max
                        initialDelaySeconds:
                          description: How long a member is healthy before the first measurement. Default 0.
                          type: integer
                          minimum: 0
                        failureLimit:
                          description: How many measurements of one member may be out of limits. Default 0.
                          type: integer
                          minimum: 0
                        maxAgeSeconds:
                          description: How old the newest sample behind a query may be. Default 120.
                          type: integer
                          minimum: 1
                      required:
                        - prometheus
                        - metrics
                failover:
                  description: What happens when the leader of a PostgreSQL database is lost.
                  type: object
                  properties:
                    enabled:
                      description: Make commits wait for a standby, and let the operator promote one in place of a lost leader.
                      type: boolean
                    standbys:
                      description: How many standbys the operator runs beside a single server. They serve reads through services.follower, which then defaults to POLICY-follower. Default 0.
                      type: integer
                      minimum: 0
                      maximum: 5
                certificates:
                  description: What happens when a certificate in one of the pod's Secrets is renewed.
                  type: object
                  properties:
                    reload:
                      description: Make the server reload it, and check that it is presented to clients.
                      type: boolean
                    restart:
                      description: Restart a member, through the gates of an eviction, if a reload has no effect. Default true.
                      type: boolean
                scaleUp:
                  description: What happens to the pods that a scale-up adds. A profile that cannot add members ignores it.
                  type: object
                  properties:
                    join:
                      description: Add them to the membership, one at a time. The claims that a scale-down leaves are kept under other names.
                      type: boolean
                    rebalance:
                      description: Then give them their share of the data. Needs join.
                      type: boolean
                    maxMiBPerSecond:
                      description: How fast data may move between members. Default 50.
                      type: integer
                      minimum: 1
                    selfJoinSeconds:
                      description: How long a new pod may take to join by itself, before the policy adds it. Default 20.
                      type: integer
                      minimum: 0
                  x-kubernetes-validations:
                    - rule: "!has(self.rebalance) || !self.rebalance || (has(self.join) && self.join)"
                      message: rebalance needs join
            status:
              description: What the policy is doing.
              type: object
              properties:
                observedGeneration:
                  description: The generation of the spec that this describes; -1 if none yet.
                  type: integer
                phase:
                  description: Settled, Updating, Waiting, Held or Paused.
                  type: string
                message:
                  description: Why the policy is in this phase. The wording may change; programs should use reason and params.
                  type: string
                reason:
                  description: The message as a stable CamelCase code, such as MemberLagging.
                  type: string
                subject:
                  description: The name of the pod or StatefulSet that the message is about.
                  type: string
                params:
                  description: The names and figures in the message.
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                override:
                  description: The command that overrides the hold once.
                  type: string
                revision:
                  description: The revision that the members run, or are being updated to.
                  type: string
                permit:
                  description: The one member that may be disrupted.
                  type: object
                  properties:
                    member:
                      description: The name of the pod.
                      type: string
                    uid:
                      description: The UID of the pod that may be deleted.
                      type: string
                    reason:
                      description: Update (a rollout), Leave (a scale-down), Stop (an eviction or deletion) or LetGo (an override).
                      type: string
                    since:
                      description: When the permit was granted.
                      type: string
                      format: date-time
                    beside:
                      description: Members that were already down when the gates were overridden. The permit lasts until they are back too.
                      type: array
                      items:
                        type: string
                    voters:
                      description: The number of voters before this member was removed from the membership.
                      type: integer
                    wellSince:
                      description: When the member became healthy again.
                      type: string
                      format: date-time
                    followedUp:
                      description: Whether the profile's afterStart was started for the new pod.
                      type: boolean
                restart:
                  description: The copy of a leader's data that is kept while a rollout restarts it.
                  type: object
                  properties:
                    member:
                      description: The name of the pod.
                      type: string
                    uid:
                      description: The UID of the pod that had the data.
                      type: string
                    phase:
                      description: Kept, PuttingBack (it has started with other data) or Failed (the copy could not be put back).
                      type: string
                    path:
                      description: The directory of the copy, in the container.
                      type: string
                    source:
                      description: The files that it was made from.
                      type: string
                    items:
                      description: How many keys without an expiry it has.
                      type: integer
                heldEvictions:
                  description: The members whose eviction was refused in the last ten minutes, and that have not stopped since.
                  type: array
                  items:
                    type: object
                    properties:
                      member:
                        description: The name of the pod.
                        type: string
                      uid:
                        description: Its UID.
                        type: string
                      node:
                        description: Its node.
                        type: string
                      user:
                        description: Who asked for the eviction.
                        type: string
                      reason:
                        description: The message as a stable CamelCase code.
                        type: string
                      message:
                        description: Why it was refused.
                        type: string
                      since:
                        description: When it was first refused.
                        type: string
                        format: date-time
                      lastRefusedAt:
                        description: When this entry was last renewed, which happens at most every two minutes.
                        type: string
                        format: date-time
                approval:
                  description: What the latest permit relied on. It stays after the permit has ended.
                  type: object
                  properties:
                    member:
                      description: The name of the pod.
                      type: string
                    reason:
                      description: As in the permit.
                      type: string
                    time:
                      description: When the permit was granted.
                      type: string
                      format: date-time
                    evidence:
                      description: The facts that were read, for up to 50 members. An override has none.
                      type: array
                      items:
                        type: object
                        properties:
                          member:
                            description: The member that they are about.
                            type: string
                          observedAt:
                            description: When they were read.
                            type: string
                            format: date-time
                          facts:
                            description: The known facts, by their names in a DataProfile, and whether the pod was Ready.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                    notChecked:
                      description: Which of identity, link, writes, commit and soleCopies were not read for every member.
                      type: array
                      items:
                        type: string
                health:
                  description: The assessment of the database, as perdure why makes it.
                  type: object
                  properties:
                    state:
                      description: healthy, degraded, failing or unknown.
                      type: string
                    problems:
                      description: Up to 20 problems and unknown facts, the most severe first.
                      type: array
                      items:
                        type: object
                        properties:
                          severity:
                            description: blocking, warning or risk.
                            type: string
                          member:
                            description: The name of the pod, if the problem is about one.
                            type: string
                          reason:
                            description: The message as a stable CamelCase code, such as MemberLagging.
                            type: string
                          params:
                            description: The names and figures in the message.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                          message:
                            description: The problem, for people.
                            type: string
                    notChecked:
                      description: What the profile does not report.
                      type: array
                      items:
                        type: string
                    observedAt:
                      description: The time of the query that last changed the assessment.
                      type: string
                      format: date-time
                history:
                  description: The data last seen on each shard's leader. A leader that comes back without it holds every disruption.
                  type: array
                  items:
                    type: object
                    properties:
                      shard:
                        description: The shard, if the database has several.
                        type: string
                      setUid:
                        description: The UID of the StatefulSet. A new StatefulSet on the same claim inherits the record.
                        type: string
                      member:
                        description: The name of the pod.
                        type: string
                      identity:
                        description: The ID of the data set, such as the system identifier.
                        type: string
                      term:
                        description: Its term.
                        type: number
                      position:
                        description: The highest position seen.
                        type: number
                      items:
                        description: For Redis, the number of keys without an expiry.
                        type: number
                      observedAt:
                        description: When this was recorded.
                        type: string
                        format: date-time
                      replicated:
                        description: Whether a follower has been seen. Several leaders are then a split brain.
                        type: boolean
                      survivors:
                        description: Members that may still have data whose loss was accepted.
                        type: array
                        items:
                          type: string
                      lost:
                        description: "Set while the leader does not have this data: reason, params and message."
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                locations:
                  description: Where each StatefulSet's data was last seen. A workload that would replace it without that data is refused.
                  type: array
                  items:
                    type: object
                    properties:
                      statefulSet:
                        description: The name of the StatefulSet.
                        type: string
                      setUid:
                        description: Its UID.
                        type: string
                      podUid:
                        description: The UID of the pod that had the data.
                        type: string
                      claim:
                        description: The name of the claim.
                        type: string
                      claimUid:
                        description: Its UID. The record applies while this claim exists.
                        type: string
                      directory:
                        description: The data directory in the container.
                        type: string
                      path:
                        description: Its path within the claim.
                        type: string
                      configured:
                        description: The data directories that the pod's settings named.
                        type: array
                        items:
                          type: string
                      fileOptions:
                        description: The options that chose which files the server loads.
                        type: array
                        items:
                          type: string
                      image:
                        description: The database's image.
                        type: string
                      version:
                        description: The version that the server reported.
                        type: string
                      revision:
                        description: The pod's revision.
                        type: string
                      parts:
                        description: The volumes of paths that are stored apart from the data directory.
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      reported:
                        description: What the server reported about its files and memory.
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      protocol:
                        description: The kind of server, as its clients see it.
                        type: string
                      release:
                        description: The Helm release or application that the StatefulSet belongs to.
                        type: string
                      component:
                        description: Its component label.
                        type: string
                      serviceName:
                        description: Its governing Service.
                        type: string
                      database:
                        description: The database that its variables name.
                        type: string
                      restoredBy:
                        description: The token of the restore that created it.
                        type: string
                      beside:
                        description: The workloads that have run beside it, or that an override has allowed.
                        type: array
                        items:
                          type: string
                action:
                  description: The long action in progress. While it exists, no other member is disrupted.
                  type: object
                  properties:
                    name:
                      description: beforeStop, afterStart, drain, cancelDrain, afterLeave or afterRollout.
                      type: string
                    profile:
                      description: The profile that runs it.
                      type: string
                    member:
                      description: The name of the pod.
                      type: string
                    uid:
                      description: For beforeStop, the UID of the pod.
                      type: string
                    id:
                      description: The member's ID in the database.
                      type: string
                    since:
                      description: When it started.
                      type: string
                      format: date-time
                    wantedAt:
                      description: For beforeStop, when a rollout or a client last wanted the restart. It is undone a minute later.
                      type: string
                      format: date-time
                    done:
                      description: Whether the database reports the wanted state.
                      type: boolean
                    blocked:
                      description: Whether it cannot advance until something changes.
                      type: boolean
                    remaining:
                      description: How many partitions, shards or slots are left.
                      type: number
                    progress:
                      description: "What is left to do, or why it is blocked: reason, params and message."
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    error:
                      description: Why the last step failed.
                      type: string
                    state:
                      description: What the profile needs for the next step, or to undo the action.
                      type: string
                    volumes:
                      description: The PersistentVolumes that a drain has retained.
                      type: array
                      items:
                        type: string
                scaleUp:
                  description: The progress of scale-ups. Present while spec.scaleUp.join is set.
                  type: object
                  properties:
                    members:
                      description: The standing of each member.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: The name of the pod.
                            type: string
                          state:
                            description: Joining, Balancing (it is still to get its share of the data), Joined, Abandoned (its join was overridden), or Away (its claims may hold stale data).
                            type: string
                    action:
                      description: The action in progress. It waits while a member is disrupted.
                      type: object
                      properties:
                        name:
                          description: setAside, join, cancelJoin, rebalance or cancelRebalance.
                          type: string
                        profile:
                          description: The profile that runs it.
                          type: string
                        member:
                          description: The name of the pod.
                          type: string
                        uid:
                          description: For setAside, the UID of the pod that has the old claims.
                          type: string
                        since:
                          description: When it started.
                          type: string
                          format: date-time
                        done:
                          description: Whether the database reports the wanted state.
                          type: boolean
                        blocked:
                          description: Whether it cannot advance until something changes.
                          type: boolean
                        remaining:
                          description: How many partitions, shards or slots are left.
                          type: number
                        progress:
                          description: "What is left to do, or why it is blocked: reason, params and message."
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        error:
                          description: Why the last step failed.
                          type: string
                        state:
                          description: What the profile needs for the next step, or to undo the action.
                          type: string
                        volumes:
                          description: The PersistentVolumes that a drain has retained.
                          type: array
                          items:
                            type: string
                analysis:
                  description: The judging of the member that was updated last. It ends when its metrics have passed.
                  type: object
                  properties:
                    member:
                      description: The name of the pod.
                      type: string
                    revision:
                      description: The revision that it was updated to.
                      type: string
                    healthySince:
                      description: When it became healthy.
                      type: string
                      format: date-time
                    passingSince:
                      description: The start of the present run of good measurements.
                      type: string
                      format: date-time
                    measuredAt:
                      description: The last good measurement.
                      type: string
                      format: date-time
                    failures:
                      description: How many measurements were out of limits.
                      type: integer
                    values:
                      description: Each metric's last value that was closest to a limit, or furthest beyond it.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: The name of the metric.
                            type: string
                          value:
                            description: The value.
                            type: number
                    breach:
                      description: The measurement that holds this revision for good.
                      type: object
                      properties:
                        name:
                          description: The name of the metric.
                          type: string
                        value:
                          description: Its value.
                          type: number
                        limit:
                          description: The limit that it passed.
                          type: number
                formerMembers:
                  description: The members that have left the database, and cannot rejoin with the claims that they had.
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        description: The name of the pod.
                        type: string
                      leftAt:
                        description: When its removal was approved.
                        type: string
                        format: date-time
                renewals:
                  description: The members that do not present the certificate that their Secret has.
                  type: array
                  items:
                    type: object
                    properties:
                      member:
                        description: The name of the pod.
                        type: string
                      serial:
                        description: The serial number of the certificate in the Secret.
                        type: string
                      since:
                        description: When the policy began to reload it.
                        type: string
                        format: date-time
                      restartedPod:
                        description: The UID of the pod that was restarted for it.
                        type: string
                afterRolloutDue:
                  description: Whether the profile's afterRollout is still to run.
                  type: boolean
                profile:
                  description: The profile that the members were last queried with.
                  type: string
                unit:
                  description: The unit of lags.
                  type: string
                handOvers:
                  description: Switchovers requested since a member was last disrupted.
                  type: integer
                members:
                  description: What each member last reported. Unknown values are omitted.
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        description: The name of the pod.
                        type: string
                      role:
                        description: leader or follower.
                        type: string
                      term:
                        description: "Increases with each change of leader: the Raft term, or the PostgreSQL timeline."
                        type: number
                      lagReceived:
                        description: How much of the leader's log it has not received.
                        type: number
                      lagApplied:
                        description: How much it must still apply before it can take over.
                        type: number
                      version:
                        description: The version of the database.
                        type: string
                      format:
                        description: The version of its on-disk data format.
                        type: string
                      voters:
                        description: How many voters it counts.
                        type: number
                      shard:
                        description: The part of the data that it leads or follows.
                        type: string
                      healthy:
                        description: The database's verdict on whether it serves and has caught up.
                        type: boolean
                      recovering:
                        description: Whether it is replaying its log or copying data.
                        type: boolean
                      mayStop:
                        description: Whether it could stop without losing data or the quorum.
                        type: boolean
                      silent:
                        description: The error, if the query failed.
                        type: string
                      observedAt:
                        description: When it was queried.
                        type: string
                        format: date-time
                failover:
                  description: The standbys that commits wait for. The condition CanFailOver summarizes it.
                  type: object
                  properties:
                    leader:
                      description: The pod that the workload starts as the leader.
                      type: string
                    term:
                      description: Increases before each change of the wait, and before each promotion.
                      type: integer
                      format: int64
                    firstTerm:
                      description: The term since which the leader has had its present data.
                      type: integer
                      format: int64
                    armed:
                      description: Every acknowledged commit is on one of the standbys, and no other server can acknowledge one.
                      type: boolean
                    standbys:
                      description: The standbys that a failover has to detach.
                      type: array
                      items:
                        type: object
                        properties:
                          member:
                            description: The name of the pod.
                            type: string
                          name:
                            description: The name under which it acknowledges commits.
                            type: string
                          claimUid:
                            description: The UID of its claim.
                            type: string
                    identity:
                      description: The database's system identifier.
                      type: string
                    timeline:
                      description: The leader's timeline.
                      type: integer
                      format: int64
                    port:
                      description: The leader's port.
                      type: integer
                    directory:
                      description: The leader's data directory.
                      type: string
                    revision:
                      description: The revision of the last leader pod that served.
                      type: string
                    podUid:
                      description: The UID of the leader's pod when the operator last checked its data.
                      type: string
                    restarts:
                      description: The restart count of the leader's container at that time.
                      type: integer
                    formerAddress:
                      description: The leader's address before the last promotion.
                      type: string
                    observedAt:
                      description: When the operator last checked it. CanFailOver is unknown 3 minutes later.
                      type: string
                      format: date-time
                    mark:
                      description: The end of the leader's log at about that time. It shows a later rollback of the leader's volume.
                      type: object
                      properties:
                        identity:
                          description: The database's system identifier.
                          type: string
                        timeline:
                          description: The timeline of that log.
                          type: integer
                          format: int64
                        position:
                          description: The position in bytes.
                          type: integer
                          format: int64
                        digest:
                          description: A digest of the last bytes before that position.
                          type: string
                leader:
                  description: The last known leader. Set while roles are labelled.
                  type: object
                  properties:
                    member:
                      description: The name of the pod.
                      type: string
                    term:
                      description: Its term.
                      type: integer
                      format: int64
                leaders:
                  description: The last known leader of each shard. A change is recorded in the timeline.
                  type: array
                  items:
                    type: object
                    properties:
                      member:
                        description: The name of the pod.
                        type: string
                      term:
                        description: Its term.
                        type: integer
                        format: int64
                      shard:
                        description: Its shard, if the database has several.
                        type: string
                formats:
                  description: The data formats that each image was observed with. They block unsafe downgrades.
                  type: array
                  items:
                    type: object
                    properties:
                      image:
                        description: The database image.
                        type: string
                      formats:
                        description: The formats that it has run on.
                        type: array
                        items:
                          type: string
                timeline:
                  description: The last 30 actions and holds, oldest first.
                  type: array
                  items:
                    type: object
                    properties:
                      time:
                        description: When it happened.
                        type: string
                        format: date-time
                      says:
                        description: The message.
                        type: string
                      reason:
                        description: The message as a stable CamelCase code, such as MemberLagging.
                        type: string
                      subject:
                        description: The name of the pod or StatefulSet that the message is about.
                        type: string
                      params:
                        description: The names and figures in the message.
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      override:
                        description: The command that overrides the hold once.
                        type: string
                conditions:
                  description: Settled is true when nothing is left to do. ServicesKept is true when the role Services exist. Healthy is true when every member answered and the database has no problem. CanFailOver is present while failover is enabled, and StandbysReady while the operator runs standbys. Guarded is present, and false, while the webhooks do not cover the policy. Ready, Reconciling and Stalled summarize them for GitOps tools.
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        description: Settled, ServicesKept, Healthy, CanFailOver, StandbysReady, Guarded, Ready, Reconciling or Stalled.
                        type: string
                      status:
                        description: True or False. Healthy and Ready can also be Unknown.
                        type: string
                      reason:
                        description: For Settled, the phase. For ServicesKept, Kept or Failed. For Healthy, the reason of the most severe problem. For the others, the reason of the phase or of that problem.
                        type: string
                      message:
                        description: Details for people.
                        type: string
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                    required:
                      - type
                      - status
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
              default:
                observedGeneration: -1
