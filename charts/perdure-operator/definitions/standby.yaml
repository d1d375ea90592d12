# The output of "perdure crds standbys". Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: standbys.perdure.dev
spec:
  group: perdure.dev
  scope: Namespaced
  names:
    kind: Standby
    listKind: StandbyList
    plural: standbys
    singular: standby
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Role
          type: string
          jsonPath: .status.role
        - name: Current
          type: string
          jsonPath: .status.conditions[?(@.type=="Current")].status
        - name: Data age
          type: date
          jsonPath: .status.holdsUntil
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Current")].reason
        - name: Store
          type: string
          jsonPath: .spec.store
          priority: 1
      schema:
        openAPIV3Schema:
          description: Keeps a copy of a database that leads in another cluster, by replaying its log from the store. A user who can write one can run a Job as any ServiceAccount of its namespace.
          type: object
          properties:
            spec:
              description: Where the database is backed up. The Standby has the namespace and the name of its StatefulSet.
              type: object
              properties:
                store:
                  description: s3://BUCKET/PREFIX, az://CONTAINER/PREFIX or gs://BUCKET/PREFIX.
                  type: string
                  pattern: ^(s3|az|gs)://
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
                  description: The secret age key that opens the backups.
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
                  description: The ServiceAccount of the Jobs, which create the pod and the claims of the standby.
                  type: string
                image:
                  description: "The image of the Jobs. Default: the operator's."
                  type: string
                moverImage:
                  description: "The image of the mover pods. Default: that of the Jobs."
                  type: string
                imagePullSecrets:
                  description: The names of Secrets for pulling the image of the Jobs.
                  type: array
                  items:
                    type: string
                resources:
                  description: The resource requests and limits of the Jobs.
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
                storageClass:
                  description: "The StorageClass of the standby's claims. Default: that of the source."
                  type: string
                maxDataAge:
                  description: "The standby is current while its data is at most this old. Default: 5m. A duration such as 90m or 30d."
                  type: string
                  pattern: ^(0|(([0-9]{1,9}(\.[0-9]{1,9})?)(ms|[smhdw]))+)$
                suspend:
                  description: Start no run.
                  type: boolean
              required:
                - store
                - serviceAccountName
            status:
              description: How old its data is.
              type: object
              properties:
                observedGeneration:
                  description: The generation of the spec that this describes; -1 if none yet.
                  type: integer
                role:
                  description: Standby, or Leader while the database is in service in this cluster.
                  type: string
                holdsUntil:
                  description: The standby has all writes up to this time.
                  type: string
                run:
                  description: The latest Job.
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                error:
                  description: Why the last Job that ended has failed.
                  type: string
                conditions:
                  description: Current. Ready, Reconciling and Stalled summarize it for GitOps tools.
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
