# The output of "perdure crds backupschedules". Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: backupschedules.perdure.dev
spec:
  group: perdure.dev
  scope: Namespaced
  names:
    kind: BackupSchedule
    listKind: BackupScheduleList
    plural: backupschedules
    singular: backupschedule
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Schedule
          type: string
          jsonPath: .spec.backup.schedule
        - name: Current
          type: string
          jsonPath: .status.conditions[?(@.type=="Current")].status
        - name: Succeeding
          type: string
          jsonPath: .status.conditions[?(@.type=="Succeeding")].status
        - name: Verified
          type: string
          jsonPath: .status.conditions[?(@.type=="Verified")].status
        - name: Data age
          type: date
          jsonPath: .status.holdsUntil
        - name: Store
          type: string
          jsonPath: .spec.store
          priority: 1
      schema:
        openAPIV3Schema:
          description: Runs backups, log shipping and restore tests as Jobs. A user who can write one can run a Job as any ServiceAccount of its namespace.
          type: object
          properties:
            spec:
              description: What is backed up, where to, and when.
              type: object
              properties:
                target:
                  description: "Set one field. Default: the StatefulSet with the name of the schedule."
                  type: object
                  properties:
                    statefulSet:
                      description: The name of a StatefulSet.
                      type: string
                    deployment:
                      description: The name of a Deployment.
                      type: string
                    helmRelease:
                      description: The name of a Helm release, which is saved as one backup.
                      type: string
                    selector:
                      description: A label selector for an application. Its backups have the name of the schedule.
                      type: string
                  maxProperties: 1
                store:
                  description: s3://BUCKET/PREFIX, az://CONTAINER/PREFIX, gs://BUCKET/PREFIX, restic:REPOSITORY, or a directory under /backups with storeClaim.
                  type: string
                  minLength: 1
                storeClaim:
                  description: A PersistentVolumeClaim to mount at /backups.
                  type: string
                credentialsSecret:
                  description: A Secret whose keys become environment variables, such as AWS_ACCESS_KEY_ID or RESTIC_PASSWORD.
                  type: string
                credentialFiles:
                  description: Keys of credentialsSecret that hold a file, such as GOOGLE_APPLICATION_CREDENTIALS. Each is mounted, and its variable gets the path.
                  type: array
                  items:
                    type: string
                storeSettings:
                  description: Variables for the store that are not secret, such as AZURE_STORAGE_ACCOUNT. They override those of credentialsSecret.
                  type: object
                  additionalProperties:
                    type: string
                storeCA:
                  description: The PEM certificates of the CAs that sign the store's endpoint.
                  type: object
                  properties:
                    secret:
                      description: The name of a Secret.
                      type: string
                    configMap:
                      description: The name of a ConfigMap.
                      type: string
                    key:
                      description: "Its key. Default: ca.crt."
                      type: string
                  x-kubernetes-validations:
                    - rule: has(self.secret) != has(self.configMap)
                      message: set either secret or configMap
                encryptionKey:
                  description: The age key that encrypts the backups. Restore tests need the secret key.
                  type: object
                  properties:
                    secret:
                      description: The name of a Secret.
                      type: string
                    key:
                      description: "Its key. Default: key."
                      type: string
                  required:
                    - secret
                serviceAccountName:
                  description: The ServiceAccount of the Jobs. It needs the permissions of perdure backup and restore.
                  type: string
                image:
                  description: "The image of the Jobs. Default: the operator's."
                  type: string
                moverImage:
                  description: "The image of the mover pods. Default: that of the Jobs."
                  type: string
                resticImage:
                  description: "For a restic store: the image that lends the Jobs its static restic, and that the movers run. Default: restic's official image if the operator runs a stock Node.js image, else none."
                  type: string
                imagePullSecrets:
                  description: The names of Secrets for pulling the image of the Jobs.
                  type: array
                  items:
                    type: string
                resources:
                  description: "The resource requests and limits of the Jobs. Default: small requests, and the workload's limits with at least 512Mi of memory."
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                podLabels:
                  description: Extra labels for the Jobs' pods.
                  type: object
                  additionalProperties:
                    type: string
                podAnnotations:
                  description: Extra annotations for the Jobs' pods. They override those that Perdure sets.
                  type: object
                  additionalProperties:
                    type: string
                timeZone:
                  description: "The time zone of the schedules. Default: UTC."
                  type: string
                timeout:
                  description: "A run fails after this long. Default: 24h. A duration such as 90m or 30d."
                  type: string
                  pattern: ^(0|(([0-9]{1,9}(\.[0-9]{1,9})?)(ms|[smhdw]))+)$
                pendingTimeout:
                  description: "How long a mover or a restored pod may lack a node, volume or image. Default: 10m. A duration such as 90m or 30d."
                  type: string
                  pattern: ^(0|(([0-9]{1,9}(\.[0-9]{1,9})?)(ms|[smhdw]))+)$
                suspend:
                  description: Start no run. While the database has a standby, its log is still shipped.
                  type: boolean
                accept:
                  description: The IDs of the risks that backups and restore tests accept, as with --accept.
                  type: array
                  items:
                    type: string
                backup:
                  description: Full backups. The first one starts at once.
                  type: object
                  properties:
                    schedule:
                      description: When it runs, in the cron syntax of a CronJob.
                      type: string
                      minLength: 1
                    physical:
                      description: Copy the files of MySQL or MariaDB instead of taking a dump.
                      type: boolean
                    withSecrets:
                      description: Also save the Secrets that the pods use.
                      type: boolean
                    volumes:
                      description: Set to only to copy the claims instead of taking the database's own backup.
                      type: string
                      enum:
                        - only
                    snapshots:
                      description: "Whether claims are copied from CSI snapshots. Default: auto."
                      type: string
                      enum:
                        - auto
                        - require
                        - never
                  required:
                    - schedule
                log:
                  description: Log shipping, for point-in-time recovery.
                  type: object
                  properties:
                    schedule:
                      description: When it runs, in the cron syntax of a CronJob.
                      type: string
                      minLength: 1
                  required:
                    - schedule
                test:
                  description: Restore tests of the newest backup.
                  type: object
                  properties:
                    schedule:
                      description: When it runs, in the cron syntax of a CronJob.
                      type: string
                      minLength: 1
                    namespace:
                      description: "A namespace with the label perdure.dev/restore-test=true. Default: a temporary one."
                      type: string
                    storageClass:
                      description: The StorageClass of the restored claims.
                      type: string
                  required:
                    - schedule
                retention:
                  description: "Which backups stay. The last verified one always does. Default: all."
                  type: object
                  properties:
                    count:
                      description: How many good backups stay.
                      type: integer
                      minimum: 1
                    age:
                      description: The backups that a restore to any time in this period needs stay too. A duration such as 90m or 30d.
                      type: string
                      pattern: ^(0|(([0-9]{1,9}(\.[0-9]{1,9})?)(ms|[smhdw]))+)$
                    acceptChanges:
                      description: Backups after which the data shrank or was replaced on purpose. They and the earlier backups of their data then age out.
                      type: array
                      items:
                        type: string
                objectives:
                  description: The limits that the conditions report on.
                  type: object
                  properties:
                    rpo:
                      description: How old the newest data in the store may be. A duration such as 90m or 30d.
                      type: string
                      pattern: ^(0|(([0-9]{1,9}(\.[0-9]{1,9})?)(ms|[smhdw]))+)$
                    rto:
                      description: How long a restore test may take. A duration such as 90m or 30d.
                      type: string
                      pattern: ^(0|(([0-9]{1,9}(\.[0-9]{1,9})?)(ms|[smhdw]))+)$
              required:
                - store
                - serviceAccountName
                - backup
              x-kubernetes-validations:
                - rule: "has(self.storeClaim) ? self.store.matches('^(restic:)?/backups(/|$)') : self.store.matches('^((s3|az|gs)://|restic:[a-z0-9]+:)') && !self.store.startsWith('restic:local:')"
                  message: store must be s3://BUCKET, az://CONTAINER, gs://BUCKET, a remote restic repository, or a directory under /backups with storeClaim
                - rule: "!has(self.credentialFiles) || has(self.credentialsSecret)"
                  message: credentialFiles needs credentialsSecret
            status:
              description: What has run, and whether the objectives are met.
              type: object
              properties:
                observedGeneration:
                  description: The generation of the spec that this describes; -1 if none yet.
                  type: integer
                tasks:
                  description: The runs of each task.
                  type: object
                  properties:
                    backup:
                      description: Full backups.
                      type: object
                      properties:
                        lastScheduleTime:
                          description: The last time of its schedule that was run or skipped.
                          type: string
                          format: date-time
                        lastSuccessTime:
                          description: When a run last succeeded.
                          type: string
                          format: date-time
                        error:
                          description: Why its latest run failed.
                          type: string
                        harm:
                          description: What its latest run found, if that finished with the exit status 2.
                          type: string
                        succeeded:
                          description: How many runs succeeded.
                          type: integer
                        failed:
                          description: How many runs failed.
                          type: integer
                        skipped:
                          description: How many times passed while the operator was down or an earlier run was still going.
                          type: integer
                      x-kubernetes-preserve-unknown-fields: true
                    log:
                      description: Log shipping.
                      type: object
                      properties:
                        lastScheduleTime:
                          description: The last time of its schedule that was run or skipped.
                          type: string
                          format: date-time
                        lastSuccessTime:
                          description: When a run last succeeded.
                          type: string
                          format: date-time
                        error:
                          description: Why its latest run failed.
                          type: string
                        harm:
                          description: What its latest run found, if that finished with the exit status 2.
                          type: string
                        succeeded:
                          description: How many runs succeeded.
                          type: integer
                        failed:
                          description: How many runs failed.
                          type: integer
                        skipped:
                          description: How many times passed while the operator was down or an earlier run was still going.
                          type: integer
                      x-kubernetes-preserve-unknown-fields: true
                    test:
                      description: Restore tests.
                      type: object
                      properties:
                        lastScheduleTime:
                          description: The last time of its schedule that was run or skipped.
                          type: string
                          format: date-time
                        lastSuccessTime:
                          description: When a run last succeeded.
                          type: string
                          format: date-time
                        error:
                          description: Why its latest run failed.
                          type: string
                        harm:
                          description: What its latest run found, if that finished with the exit status 2.
                          type: string
                        succeeded:
                          description: How many runs succeeded.
                          type: integer
                        failed:
                          description: How many runs failed.
                          type: integer
                        skipped:
                          description: How many times passed while the operator was down or an earlier run was still going.
                          type: integer
                      x-kubernetes-preserve-unknown-fields: true
                lastBackup:
                  description: The newest backup.
                  type: object
                  properties:
                    path:
                      description: The location to pass to perdure restore.
                      type: string
                    holdsUntil:
                      description: When it started.
                      type: string
                    consistency:
                      description: application-consistent, crash-consistent or live.
                      type: string
                    format:
                      description: The database's on-disk format. When it changes, earlier restore tests no longer count.
                      type: string
                    retentionWarning:
                      description: Why older backups stay beyond spec.retention, and what to do.
                      type: string
                holdsUntil:
                  description: The time of the newest data in the store, in a backup or in the log.
                  type: string
                windows:
                  description: The latest 20 periods in which every point in time can be restored, oldest first. Between them are gaps.
                  type: array
                  items:
                    type: object
                    properties:
                      from:
                        description: The first time that can be restored.
                        type: string
                      until:
                        description: The last such time.
                        type: string
                    required:
                      - from
                      - until
                lastTest:
                  description: The latest restore test that did not fail.
                  type: object
                  properties:
                    time:
                      description: When it ended.
                      type: string
                      format: date-time
                    path:
                      description: The backup that it restored.
                      type: string
                    verified:
                      description: Whether it proved the contents of the backup.
                      type: boolean
                    onlyBaseVerified:
                      description: True if it also replayed the log, but could not prove the result.
                      type: boolean
                    rtoSeconds:
                      description: How long the restore took.
                      type: number
                verifiedAt:
                  description: When a restore test last proved the contents of a backup.
                  type: string
                  format: date-time
                handled:
                  description: The requests for a run that were acted on.
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                conditions:
                  description: Current, Succeeding, Verified and, with objectives.rto, RtoMet. Ready, Reconciling and Stalled summarize them for GitOps tools.
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        description: The name of the condition.
                        type: string
                      status:
                        description: True, False or Unknown.
                        type: string
                      reason:
                        description: A stable CamelCase code.
                        type: string
                      message:
                        description: The same for people.
                        type: string
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                    required:
                      - type
                      - status
              default:
                observedGeneration: -1
          required:
            - spec
