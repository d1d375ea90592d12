# The output of "perdure crds restores". Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: restores.perdure.dev
spec:
  group: perdure.dev
  scope: Namespaced
  names:
    kind: Restore
    listKind: RestoreList
    plural: restores
    singular: restore
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Backup
          type: string
          jsonPath: .spec.backup
        - name: Test
          type: boolean
          jsonPath: .spec.test
        - name: Phase
          type: string
          jsonPath: .status.phase
        - name: RPO
          type: number
          jsonPath: .status.rpoSeconds
        - name: RTO
          type: number
          jsonPath: .status.rtoSeconds
        - name: Age
          type: date
          jsonPath: .status.startedAt
        - name: Message
          type: string
          jsonPath: .status.message
          priority: 1
      schema:
        openAPIV3Schema:
          description: The record of a restore or restore test, written when perdure restore ends. Creating or deleting it affects neither the database nor the store.
          type: object
          properties:
            spec:
              description: What was requested.
              type: object
              properties:
                statefulSet:
                  description: The name of the StatefulSet.
                  type: string
                backup:
                  description: The name of the backup.
                  type: string
                path:
                  description: The location of the backup.
                  type: string
                at:
                  description: The target time of a point-in-time recovery.
                  type: string
                test:
                  description: True for a restore test.
                  type: boolean
            status:
              description: The result.
              type: object
              properties:
                phase:
                  description: Succeeded or Failed.
                  type: string
                  enum:
                    - Succeeded
                    - Failed
                message:
                  description: Why it failed.
                  type: string
                startedAt:
                  description: When the restore started.
                  type: string
                holdsUntil:
                  description: Every write acknowledged by this time was restored.
                  type: string
                rpoSeconds:
                  description: The time from holdsUntil to startedAt, or to the target time.
                  type: number
                rtoSeconds:
                  description: The time from startedAt to the database's first response.
                  type: number
              x-kubernetes-preserve-unknown-fields: true
          required:
            - spec
            - status
