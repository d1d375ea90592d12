# Operations of a StatefulSet that heed its data (docs/data-policies.md). A DataPolicy has the name of its set.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: datapolicies.perdure.dev
spec:
  group: perdure.dev
  scope: Namespaced
  names: { kind: DataPolicy, plural: datapolicies, singular: datapolicy }
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: { status: {} }
      additionalPrinterColumns:
        - { name: Phase, type: string, jsonPath: .status.phase }
        - { name: Away, type: string, jsonPath: .status.permit.member }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
        - { name: Message, type: string, jsonPath: .status.message, priority: 1 }
      schema:
        openAPIV3Schema:
          description: Lets a StatefulSet of the same name be operated by what its members say of their data.
          type: object
          properties:
            spec:
              type: object
              properties:
                paused:
                  description: Begin nothing, and write nothing on the set.
                  type: boolean
                labelRoles:
                  description: Label the pods perdure.dev/role=leader and =follower, for Services to select by. Members are asked at rest too then.
                  type: boolean
                services:
                  description: Names of Services to keep, which lead to the members of a role. Roles are labelled then.
                  type: object
                  properties:
                    leader: { type: string, maxLength: 63, format: k8s-short-name }
                    follower: { type: string, maxLength: 63, format: k8s-short-name }
                observeSeconds:
                  description: How often members are asked while one is away, a rollout is under way, or roles are labelled. Default 5.
                  type: integer
                  minimum: 1
                rollout:
                  type: object
                  properties:
                    maxLag:
                      description: How much a member may lack of what its leader has, in the unit of the profile (bytes, entries). Default 0.
                      type: integer
                      format: int64
                      minimum: 0
                    soakSeconds:
                      description: How long a member has to stay well before the next one goes. Default 10.
                      type: integer
                      minimum: 0
                    pauseBeforeLeader:
                      description: Hold before the leader is moved or updated.
                      type: boolean
                    allowDowntime:
                      description: Go on where writes have to stop meanwhile, for lack of a majority or of a command to hand over.
                      type: boolean
                    allowDataLoss:
                      description: Allow the restart of a leader that would come back without its data, as suits a cache.
                      type: boolean
            status:
              type: object
              properties:
                phase:
                  description: Settled, Updating, Waiting, Held or Paused.
                  type: string
                message: { type: string }
                revision:
                  description: The revision that the members have, or are on their way to.
                  type: string
                permit:
                  description: The one member that may be away.
                  type: object
                  properties:
                    member: { type: string }
                    uid: { type: string }
                    reason: { type: string }
                    since: { type: string, format: date-time }
                    beside: { type: array, items: { type: string } }
                    voters: { type: integer }
                    wellSince: { type: string, format: date-time }
                handOvers: { type: integer }
                members:
                  description: What each member said when it was asked, at observedAt. What is unknown is left out.
                  type: array
                  items:
                    type: object
                    properties:
                      name: { type: string }
                      role: { type: string }
                      term: { type: number }
                      lagReceived: { type: number, description: What it lacks of its leader's log. }
                      lagApplied: { type: number, description: What it has to apply before it can take over. }
                      version: { type: string }
                      format: { type: string }
                      voters: { type: number }
                      mayStop: { type: boolean }
                      silent: { type: string, description: Why it did not answer. }
                      observedAt: { type: string, format: date-time }
                leader:
                  description: Who led last, where roles are labelled.
                  type: object
                  properties:
                    member: { type: string }
                    term: { type: integer, format: int64 }
                formats:
                  description: Data formats that images were seen with.
                  type: array
                  items:
                    type: object
                    properties:
                      image: { type: string }
                      formats: { type: array, items: { type: string } }
                timeline:
                  description: What was done and held back, the newest last.
                  type: array
                  items:
                    type: object
                    properties:
                      time: { type: string, format: date-time }
                      says: { type: string }
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type: { type: string }
                      status: { type: string }
                      reason: { type: string }
                      message: { type: string }
                      lastTransitionTime: { type: string, format: date-time }
