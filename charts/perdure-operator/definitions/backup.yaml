# The output of "perdure crds backups". Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: backups.perdure.dev
spec:
  group: perdure.dev
  scope: Namespaced
  names:
    kind: Backup
    listKind: BackupList
    plural: backups
    singular: backup
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Set
          type: string
          jsonPath: .spec.statefulSet
        - name: Bytes
          type: integer
          jsonPath: .status.bytes
        - name: Log until
          type: string
          jsonPath: .status.logUntil
        - name: Verified
          type: date
          jsonPath: .status.verifiedAt
        - name: Age
          type: date
          jsonPath: .status.holdsUntil
        - name: Path
          type: string
          jsonPath: .spec.path
          priority: 1
      schema:
        openAPIV3Schema:
          description: The record of a backup, written by perdure backup. Creating or deleting it affects neither the database nor the store.
          type: object
          properties:
            spec:
              description: What was requested.
              type: object
              properties:
                path:
                  description: The location to pass to perdure restore.
                  type: string
                formatVersion:
                  description: The format of the files in the store.
                  type: integer
                statefulSet:
                  description: The name of the StatefulSet, Deployment or application.
                  type: string
                method:
                  description: volumes or application. Absent for a database's own backup.
                  type: string
                physical:
                  description: True if it was taken with --physical.
                  type: boolean
                compression:
                  description: gzip or zstd, if the data is compressed.
                  type: string
                uid:
                  description: The UID of the StatefulSet.
                  type: string
                profile:
                  description: The name of the DataProfile.
                  type: string
                member:
                  description: The pod that was copied.
                  type: string
                owner:
                  description: "Whose retention may delete it: command-line, schedule/NAME, or the value of --owner."
                  type: string
                keepsLog:
                  description: True if the retention of other owners keeps the log that follows it.
                  type: boolean
                cluster:
                  description: A digest of the cluster's root certificate.
                  type: string
                encryption:
                  description: The encryption format, if the backup is encrypted.
                  type: string
                keyIds:
                  description: Digests of the public keys that it is encrypted for.
                  type: array
                  items:
                    type: string
            status:
              description: The result.
              type: object
              properties:
                holdsUntil:
                  description: The backup contains every write acknowledged by this time.
                  type: string
                logUntil:
                  description: How far the log continues this backup. It is no longer updated once it reaches the next backup.
                  type: string
                verifiedAt:
                  description: When a restore test last verified its contents.
                  type: string
                testFailedAt:
                  description: Set if its latest restore test failed.
                  type: string
                consistency:
                  description: application-consistent, crash-consistent or live.
                  type: string
                bytes:
                  description: The size of the data.
                  type: integer
              x-kubernetes-preserve-unknown-fields: true
          required:
            - spec
            - status
