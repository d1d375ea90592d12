# With these, "perdure backup" and "perdure restore" record what they did: kubectl get backups,restores. Creating or deleting
# a record does nothing to a database or a store.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: backups.perdure.dev }
spec:
  group: perdure.dev
  scope: Namespaced
  names: { kind: Backup, plural: backups, singular: backup }
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - { name: Set, type: string, jsonPath: .spec.statefulSet }
        - { name: Bytes, type: integer, jsonPath: .status.bytes }
        - { name: Log until, type: string, jsonPath: .status.logUntil }
        - { name: Verified, type: date, jsonPath: .status.verifiedAt }
        - { name: Age, type: date, jsonPath: .status.holdsUntil }
        - { name: Path, type: string, jsonPath: .spec.path, priority: 1 }
      schema:
        openAPIV3Schema:
          description: The record of a backup in a store, written by "perdure backup".
          type: object
          required: [spec, status]
          properties:
            spec:
              type: object
              properties:
                path: { type: string, description: What "perdure restore" takes. }
                formatVersion: { type: integer, description: Of the files in the store. }
                statefulSet: { type: string }
                uid: { type: string, description: Of the StatefulSet. }
                profile: { type: string }
                member: { type: string, description: The pod that was copied. }
                encryption: { type: string }
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                holdsUntil: { type: string, description: All that was acknowledged by then is in it. }
                logUntil: { type: string, description: How far the log was saved while this was the newest backup. }
                verifiedAt: { type: string, description: When a restore test last proved its contents. }
                testFailedAt: { type: string, description: Set while its latest restore test has failed. }
                bytes: { type: integer }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: restores.perdure.dev }
spec:
  group: perdure.dev
  scope: Namespaced
  names: { kind: Restore, plural: restores, singular: restore }
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - { name: Backup, type: string, jsonPath: .spec.backup }
        - { name: Test, type: boolean, jsonPath: .spec.test }
        - { name: Phase, type: string, jsonPath: .status.phase }
        - { name: RPO, type: number, jsonPath: .status.rpoSeconds }
        - { name: RTO, type: number, jsonPath: .status.rtoSeconds }
        - { name: Age, type: date, jsonPath: .status.startedAt }
        - { name: Message, type: string, jsonPath: .status.message, priority: 1 }
      schema:
        openAPIV3Schema:
          description: The record of a restore or a restore test, written by "perdure restore" when it ends.
          type: object
          required: [spec, status]
          properties:
            spec:
              type: object
              properties:
                statefulSet: { type: string }
                backup: { type: string }
                path: { type: string }
                at: { type: string, description: The moment that was asked for. }
                test: { type: boolean }
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                phase: { type: string, enum: [Succeeded, Failed] }
                message: { type: string, description: Why it failed. }
                startedAt: { type: string }
                holdsUntil: { type: string, description: All that was acknowledged by then was restored. }
                rpoSeconds: { type: number, description: "From holdsUntil to startedAt, or to the moment that was asked for." }
                rtoSeconds: { type: number, description: From startedAt to the first answer. }
