/** An annotation, label or taint under perdure.dev. */
export interface PerdureKey {
  readonly key: `${string}perdure.dev/${string}`;
  readonly type: 'annotation' | 'label' | 'taint' | 'kubeconfig extension';
  readonly setBy: 'user' | 'Perdure';
  /** The kind of object on which the key is set. */
  readonly on: string;
  /** A description of the key's value, in Markdown. */
  readonly value: string;
  /** One sentence, in Markdown, that describes the key's effect. */
  readonly effect: string;
  /** The section of the manual, relative to docs/. */
  readonly see?: string;
}

type Row = readonly [name: string, on: string, value: string, effect: string, see?: string];

const keys = (
  domain: `${string}perdure.dev`,
  type: PerdureKey['type'],
  setBy: PerdureKey['setBy'],
  rows: readonly Row[],
): PerdureKey[] =>
  rows.map(([name, on, value, effect, see]) => ({
    key: `${domain}/${name}`,
    type,
    setBy,
    on,
    value,
    effect,
    ...(see === undefined ? {} : { see }),
  }));

/**
 * Every key that Perdure reads or writes. `npm run docs` generates the reference from this table, and a test compares
 * the table with the source code.
 */
// biome-ignore format: one row per key
export const PERDURE_KEYS: readonly PerdureKey[] = [
  ...keys('perdure.dev', 'annotation', 'user', [
    ['stuck-rollout', 'StatefulSet', '`replace-never-ready`', 'A rollout replaces pods that never became Ready.', 'opt-ins.md#stuck-rollouts'],
    ['conditions', 'StatefulSet', '`true`, `false`', 'Adds the conditions Available, Progressing and Blocked.', 'opt-ins.md#conditions'],
    ['progress-deadline-seconds', 'StatefulSet', 'integer; default 600', 'How long Progressing stays True without progress.', 'opt-ins.md#conditions'],
    ['max-unavailable-counting', 'StatefulSet', '`corrected`', 'Enables `maxUnavailable`, and does not count broken pods against it.', 'opt-ins.md#maxunavailable'],
    ['ordinal-backoff', 'StatefulSet', '`10s..5m`', 'Delays recreating a pod that fails repeatedly.', 'opt-ins.md#backoff'],
    ['reserved-ordinals', 'StatefulSet', '`1,4-6`', 'Skips these ordinals.', 'opt-ins.md#reserved-ordinals'],
    ['claim-template-growth', 'StatefulSet', '`data=20Gi`', 'Expands the claims of a template, one ordinal at a time.', 'opt-ins.md#claim-template-expansion'],
    ['resize', 'StatefulSet', '`true`, `was:data=10Gi`', 'A larger size in a volumeClaimTemplate is accepted, and expands the claims. With `was:`, which `perdure resize` sets, only these former sizes are accepted, and change nothing.', 'volume-growth.md#from-a-manifest'],
    ['shell-image', 'StatefulSet, Deployment', 'an image, or `none`', 'The image whose static BusyBox is lent to members that have no shell.', 'profiles.md#images-without-a-shell'],
    ['grow-limit', 'StatefulSet', '`data=200Gi`', 'The claims of a template grow as they fill, up to this size.', 'volume-growth.md#as-they-fill'],
    ['grow-at', 'StatefulSet', '`10%` to `99%`; default `80%`', 'How full a claim is when it grows.', 'volume-growth.md#as-they-fill'],
    ['data-profile', 'StatefulSet', 'a profile name', 'Selects the profile, regardless of the image name.', 'profiles.md'],
    ['independent-members', 'StatefulSet', '`true`', 'Its members are meant to be separate databases.', 'reference/policy-rules.md#members-that-do-not-replicate'],
    ['snapshot-repository', 'StatefulSet', 'a repository name', 'Elasticsearch or OpenSearch keeps its backups there.', 'databases/elasticsearch.md#backups'],
    ['ignore-checks', 'StatefulSet', 'check IDs, comma-separated', '`perdure check` skips these checks.', 'reference/checks.md'],
    ['let-go', 'DataPolicy, StatefulSet', 'the name of a member, new workload or action, `acceptData` or `endPermit`', 'Overrides the policy once for that member or workload, abandons that action, accepts a leader that has lost data, or stops waiting for a member. On a StatefulSet whose policy was deleted, it lets a held rollout or scale-down continue.', 'data-policies.md#override-a-hold'],
    ['volume-layout', 'PersistentVolumeClaim', '`disk`, `open`', 'The layout of its new volume, unless the StorageClass sets one.', 'volumes.md#layout-of-a-new-volume'],
    ['volume-expansion', 'StorageClass', '`offline`', 'Claim template expansion restarts pods to resize their file systems.', 'opt-ins.md#claim-template-expansion'],
    ['failure', 'Node', '`power-off`, `cut-off`', 'Injects a node failure.', 'faults.md#node-failures'],
    ['shutdown', 'Node', '`30s,10s`', 'Shuts the node down gracefully.', 'pods.md#stopping-the-cluster-or-a-node'],
    ['self-fencing', 'Node', '`true`', 'The node stops its stateful pods when it cannot renew its Lease.', 'self-fencing.md'],
    ['fail-closed', 'ValidatingWebhookConfiguration', '`true`', "The operator's webhook fails closed for StatefulSets with a DataPolicy.", 'operator.md#if-no-operator-is-available'],
    ['run-now', 'BackupSchedule', 'any new text', 'Starts a backup, and then its restore test.', 'backup-schedules.md#run-one-now'],
  ]),
  ...keys('pre.hook.backup.perdure.dev', 'annotation', 'user', [
    ['command', 'Pod', 'a JSON array', 'Runs before its claims are copied.', 'reference/backup-contents.md#hooks'],
  ]),
  ...keys('post.hook.backup.perdure.dev', 'annotation', 'user', [
    ['command', 'Pod', 'a JSON array', 'Runs after its claims are copied.', 'reference/backup-contents.md#hooks'],
  ]),
  ...keys('check.restore.perdure.dev', 'annotation', 'user', [
    ['command', 'Pod', 'a JSON array', 'Checks the restored data.', 'reference/backups.md#restore-of-copied-claims'],
  ]),
  ...keys('perdure.dev', 'label', 'user', [
    ['restore-test', 'Namespace', '`true`', 'Allows `restore --test-in` to overwrite and delete objects there.', 'restore.md#tests'],
  ]),
  ...keys('perdure.dev', 'label', 'Perdure', [
    ['role', 'Pod', '`leader`, `follower`', "The member's role, for Services to select.", 'data-policies.md#services-by-role'],
    ['mover', 'Pod', 'an ID', 'Marks a mover, and names its backup or restore.', 'reference/backups.md#movers'],
    ['in-cluster', 'Pod', 'an ID', 'Marks the pods of a command that runs as a Job.', 'in-cluster.md'],
    ['loader', 'Pod', 'a StatefulSet', 'Spreads the loaders of one restore.', 'reference/backups.md#movers'],
    ['journal', 'ConfigMap', 'backup, restore, change or rotation', 'Marks the record of an operation that has not finished.', 'changes.md#interruptions'],
    ['volume-set', 'PersistentVolumeClaim, ConfigMap, Secret', 'an ID', 'Marks volumes that are kept or being filled, and their record.', 'restore-in-place.md'],
    ['backup-schedule', 'Job, Pod', 'a UID', 'The BackupSchedule or Standby of a run.', 'backup-schedules.md'],
    ['standby-copy', 'PersistentVolumeClaim, Pod, ConfigMap, Secret', 'a name', 'The Standby that it belongs to.', 'reference/standby.md#in-the-cluster'],
    ['task', 'Job, Pod', '`backup`, `log`, `test`', 'The task of a run.', 'backup-schedules.md'],
    ['restore-test-of', 'Namespace', 'a StatefulSet name', 'Marks the temporary namespace of a restore test.', 'restore.md#tests'],
    ['join-settings', 'ConfigMap', '`true`', 'Marks the settings that a DataPolicy writes for a new member.', 'scale-up.md#etcd'],
    ['replaced-by-restore-of', 'Secret, ConfigMap', 'a workload name', 'Marks the previous version of an object that a restore replaced.', 'reference/restore.md#existing-objects'],
    ['standby-of', 'the standbys that the operator runs, and their objects', 'a StatefulSet name', "Names the leader's StatefulSet.", 'reference/failover.md#the-operators-standbys'],
    ['retry', 'Pod, PersistentVolumeClaim', 'empty', 'Is set and removed at once, so that Kubernetes looks at the object again.', 'failover.md'],
    ['copy', 'objects of a restored copy', 'a workload name', 'Marks the objects and claims of a copy under another name.', 'reference/restore.md#another-name'],
  ]),
  ...keys('perdure.dev', 'annotation', 'Perdure', [
    ['let-go-expires', 'DataPolicy', 'a name and a time', 'When the unused override expires.', 'data-policies.md#override-a-hold'],
    ['partition', 'StatefulSet', 'integer', 'The partition that the DataPolicy set.', 'reference/data-policies.md#how-it-works'],
    ['data-policy', 'StatefulSet', 'a DataPolicy name', 'Names the policy of a StatefulSet that has another name.', 'data-policies.md#several-statefulsets'],
    ['installation', 'ClusterRole', 'JSON', 'The namespace, version, image source and values of `perdure operator install`.', 'operator.md#configure-and-upgrade'],
    ['resize-to', 'StatefulSet', '`data=50Gi`', 'The sizes that a manifest requested, until the claims and templates have them.', 'volume-growth.md#from-a-manifest'],
    ['resize-by', 'StatefulSet', 'a field manager', 'The client that requested those sizes, and whose rollback withdraws them.', 'volume-growth.md#from-a-manifest'],
    ['ordinal-failures', 'Pod', 'integer', 'Consecutive failures of earlier pods at this ordinal.', 'opt-ins.md#backoff'],
    ['size-limit', 'PersistentVolume', '`none`, `project-quota`, `file-system`', "How the volume's size is enforced.", 'volumes.md#size-limits'],
    ['self-fencing', 'Lease', 'seconds', 'How soon after this renewal the fenced pods are guaranteed to have stopped.', 'self-fencing.md#timeline'],
    ['given-up', 'Lease', 'a timestamp', "When the control plane began to replace the node's fenced pods.", 'self-fencing.md#timeline'],
    ['restore', 'restored and temporary objects', 'an ID', 'The restore or backup that created the object.', 'reference/restore.md#failure-and-interruption'],
    ['former-uids', 'PersistentVolumeClaim', 'UIDs', 'The UIDs that the claim had before its volume was swapped.', 'restore-in-place.md'],
    ['login-secret', 'StatefulSet, Deployment', '`NAME/KEY`', 'The Secret with the password of a migrated server that gets it only through an init container. A DataPolicy takes precedence.', 'reference/migrations.md#what-is-applied'],
    ['migrated-from', 'PersistentVolumeClaim, Service', 'workloads', 'Where its data was migrated from. Their backups are not restored in place.', 'reference/migrations.md#what-is-applied'],
    ['kept-with', 'Service', 'the name of kept volumes', "Marks a Service of the former chart, which leads to the migrated database.", 'reference/migrations.md#what-is-applied'],
    ['suspended-by-migration', 'BackupSchedule', '`true`', 'The way back from an operator resumes this schedule.', 'reference/migrations.md#what-is-applied'],
    ['upgrade', 'StatefulSet', 'JSON', 'The images, backup and former update strategy of an unfinished upgrade.', 'upgrade.md#go-back'],
    ['failover', 'StatefulSet', 'JSON', 'Its commits may wait for standbys. The operator ends that wait once no DataPolicy asks for it.', 'failover.md#turn-it-off'],
    ['replication-rule', 'Pod', '`added`', 'Is in the values that `protect --failover` prints for some charts, so that the server restarts with its new rule.', 'failover.md'],
    ['standby-digest', 'the standbys that the operator runs, and their objects', 'a hash', 'What the operator last wrote.', 'reference/failover.md#the-operators-standbys'],
    ['standby-verifier', 'Service', 'a SCRAM verifier', "Checks the standbys' password, and does not reveal it.", 'reference/failover.md#the-operators-standbys'],
    ['promoted', 'StatefulSet', 'a UID', 'It is a promoted standby, whose log is shipped before its first backup.', 'reference/standby.md#in-the-store'],
    ['stopping-until', 'StatefulSet', 'a time', 'It is being stopped because another cluster takes over. Its DataPolicy refuses a scale-up until then.', 'standby.md#one-leader'],
    ['held-at', 'PersistentVolumeClaim', 'a time', 'When this placeholder replaced a volume in service.', 'standby.md#secrets'],
    ['former-spec', 'NetworkPolicy, BackupSchedule', 'JSON', 'The rules that a promotion has replaced with those of the other cluster.', 'standby.md#secrets'],
    ['manifest', 'Pod', 'a hash', "Shows whether a standby's pod has to be replaced.", 'reference/standby.md#in-the-cluster'],
    ['recreating', 'StatefulSet', '`true`', 'Some pods are not updated yet.', 'recreate.md#how-it-works'],
    ['lineage', 'StatefulSet', 'JSON', 'Ties a restored workload and its claims to the backups of its source.', 'reference/retention.md#after-a-restore'],
    ['unprotected', 'StatefulSet, Deployment', 'its UID', 'The workload was restored without its schedule. It has no effect while a schedule covers the workload.', 'lost-cluster.md#recover'],
    ['log', 'BackupSchedule', '`declined`', '`protect --no-log` was used, so a later run does not add the log.', 'reference/protect.md#the-log'],
    ['original-uid', 'StatefulSet', 'two UIDs', 'Ties a recreated StatefulSet to its backups and to the history of its DataPolicy.', 'recreate.md#how-it-works'],
    ['change', 'Pod, as a finalizer', '', 'Keeps a member stopped while its volumes are exchanged.', 'changes.md#interruptions'],
    ['watched-journal', 'DataPolicy', 'operation, workload and holder', 'The journal that the operator recovers if its command dies.', 'changes.md#interruptions'],
    ['reclaim-policy', 'PersistentVolume', 'a reclaim policy', 'The policy that the volume gets back after a swap.', 'restore-in-place.md#if-it-fails'],
    ['managed-fields', 'manifests in a backup', 'JSON', "The object's `managedFields` at the source.", 'reference/backups.md#steps-of-a-restore'],
    ['omitted-secrets', 'manifests in a backup', 'JSON', 'The names and keys of the Secrets whose values the backup does not have.', 'reference/restore.md#passwords'],
    ['secret-outline', 'a Secret in `perdure.dev/omitted-secrets`', 'JSON', 'Its keys.', 'reference/restore.md#passwords'],
    ['claim-metadata', 'StatefulSet in a backup', 'JSON', "The labels and annotations that its members' claims had beyond their templates.", 'reference/backups.md#steps-of-a-restore'],
    ['backup-schedules', 'manifests in a backup', 'JSON', "The names and settings of the workload's BackupSchedules.", 'lost-cluster.md#recover'],
    ['never-ready', 'Pod, as a readiness gate', 'never set', 'Keeps a helper pod out of Services and disruption budgets.', 'reference/backups.md#helper-pods'],
  ]),
  ...keys('perdure.dev', 'taint', 'Perdure', [
    ['self-fenced', 'Node', '', 'The node has fenced itself, so its volumes are detached at once.', 'self-fencing.md#timeline'],
  ]),
  ...keys('perdure.dev', 'kubeconfig extension', 'Perdure', [
    ['before', 'the context `perdure`', 'a context name', 'The current context before `up --merge-kubeconfig`.'],
  ]),
  ...keys('simulate.perdure.dev', 'annotation', 'user', [
    ['start-delay', 'Pod', 'duration', 'The time that a container takes to start.'],
    ['ready-after', 'Pod', 'duration', 'The time from running to Ready.'],
    ['never-ready', 'Pod', '`true`', 'The container runs, but never becomes Ready.'],
    ['exit-after', 'Pod', 'duration, `never`', 'The container exits after running this long.'],
    ['exit-code', 'Pod', 'integer', 'The code with which it exits.'],
    ['crash-loop', 'Pod', '`true`', 'The container exits with 1 as soon as it starts.'],
    ['stop-delay', 'Pod', 'duration', 'The time from SIGTERM to exit.'],
    ['ignore-sigterm', 'Pod', '`true`', 'The container runs until SIGKILL at the end of the grace period.'],
    ['recovery', 'Pod', 'duration', 'Probes run on their schedule, and none succeeds for this long.'],
    ['honor-probes', 'Pod', '`true`', 'Probes run on their schedule instead of succeeding at once.'],
    ['honor-hooks', 'Pod', '`true`', 'A preStop `sleep` takes its time.'],
    ['liveness-fail-after', 'Pod', 'duration', 'The liveness probe fails from then on.'],
    ['needs', 'Pod', 'a host name', 'The container exits with 1 if that host is unavailable, unless it is the pod itself.'],
    ['memory', 'Pod', '`64Mi`', 'Memory usage; above its limit, the container is `OOMKilled`.'],
    ['cpu', 'Pod', '`300m`', 'CPU usage.'],
    ['image-error', 'Pod', 'text', 'The image pull fails with this message.'],
    ['init-duration', 'Pod', 'duration', 'How long each init container runs.'],
    ['init-exit-code', 'Pod', 'integer', 'The exit code of init containers.'],
    ['init-crash-loop', 'Pod', '`true`', 'Init containers exit with 1.'],
    ['memory-available', 'Node', '`50Mi`', 'Free memory, for node-pressure eviction.'],
    ['disk-available', 'Node', '`100Mi`', 'Free disk space, for node-pressure eviction.'],
  ]),
];
