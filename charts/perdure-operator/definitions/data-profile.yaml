# How the members of a database tell their state, for `perdure why` (docs/why.md). Cluster-scoped: what stands in a profile
# is run in pods with the rights of whoever asks, so only those who administer the cluster should write one.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: dataprofiles.perdure.dev
spec:
  group: perdure.dev
  scope: Cluster
  names: { kind: DataProfile, plural: dataprofiles, singular: dataprofile }
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [observe]
              properties:
                images:
                  description: Names of images, without registry and tag.
                  type: array
                  items: { type: string }
                unit:
                  description: What positions count, for example bytes.
                  type: string
                votes:
                  description: True where a majority of the members decides; false where one leads and the others copy.
                  type: boolean
                discover:
                  description: Environment variables for the profile's commands. Each is the first group of a regular expression on the container's command line.
                  type: object
                  additionalProperties: { type: string }
                observe:
                  description: Questions to each member, with the facts in their answers.
                  type: array
                  minItems: 1
                  items:
                    type: object
                    required: [facts]
                    properties:
                      http:
                        description: A JSON answer, over pods/proxy. With post the body of a POST.
                        type: object
                        required: [port, path]
                        properties:
                          port: { type: integer, minimum: 1, maximum: 65535 }
                          path: { type: string }
                          post: { type: object, x-kubernetes-preserve-unknown-fields: true }
                      exec:
                        description: A command that only reads, run in the container of the database; text.
                        type: object
                        required: [command]
                        properties:
                          command: { type: array, minItems: 1, items: { type: string } }
                      sql:
                        description: One row with one JSON value, asked by psql.
                        type: string
                      facts:
                        description: role (leader or follower), term, received, applied, version, format, voters, id, learner and persistent (true or false), directory.
                        type: object
                        additionalProperties:
                          type: object
                          properties:
                            json:
                              description: A path, .a.b, or several of which the first that is there counts.
                              x-kubernetes-preserve-unknown-fields: true
                            match: { type: string }
                            same: { type: array, minItems: 2, maxItems: 2, items: { type: string } }
                            count: { type: string }
                            except: { type: string, description: "With count, a path within each item: items where its value is true are not counted." }
                            unless: { type: string, description: "A path: where its value is true, the fact is unknown." }
                            map: { type: object, additionalProperties: { type: string } }
                handOver:
                  description: "Asks the leader to hand over; {leader} and {candidate} stand for the names of the pods, {id} for the fact id of the candidate. One of http, exec and sql, as above."
                  type: object
                  properties: &request
                    http: &http
                      type: object
                      required: [port, path]
                      properties:
                        port: { type: integer, minimum: 1, maximum: 65535 }
                        path: { type: string }
                        post: { type: object, x-kubernetes-preserve-unknown-fields: true }
                    exec: &exec
                      type: object
                      required: [command]
                      properties:
                        command: { type: array, minItems: 1, items: { type: string } }
                    sql: { type: string }
                    otherwise:
                      description: What is asked when `http` is refused with a status of 4xx.
                      type: object
                      properties: { http: *http, exec: *exec, sql: { type: string } }
                leave:
                  description: "Asks a member that stays to strike one off that leaves for good; {leaving} and {id} stand for its pod and its fact id."
                  type: object
                  properties: *request
                forget:
                  description: "Asks each member that stays, in turn, to forget the pod {leaving} once that is gone, until it tells of fewer voters."
                  type: object
                  properties: *request
                backup:
                  description: Commands in the container of the database, for perdure backup and restore.
                  type: object
                  required: [save, load, read]
                  properties:
                    survey:
                      description: Prints where the running database keeps its data and what save leaves out (docs/backup-profiles.md).
                      type: array
                      items: { type: string }
                    count:
                      description: "Prints one line for each table or keyspace: its name, its count, and how many a restore must have."
                      type: array
                      items: { type: string }
                    finish:
                      description: Runs in the restored member, and removes what only its first start needed.
                      type: array
                      items: { type: string }
                    query:
                      description: "Prints the result of a user's {query} in {database}, for restore --query."
                      type: array
                      items: { type: string }
                    checks:
                      description: The database's own verifiers. A restore fails if one exits with a status other than 0.
                      type: array
                      items:
                        type: object
                        required: [name, stage, command]
                        properties:
                          name: { type: string }
                          stage: { type: string, enum: [files, server], description: "Right after load, or in the restored member." }
                          command: { type: array, items: { type: string } }
                    keepsPosition:
                      description: False if a restored database does not report the position that its source had.
                      type: boolean
                    save:
                      description: Prints the data.
                      type: array
                      items: { type: string }
                    load:
                      description: Takes what save has printed, where no data are yet and no database runs.
                      type: array
                      items: { type: string }
                    read:
                      description: Prints all data that the running database can read.
                      type: array
                      items: { type: string }
                    recover:
                      description: "Replays what was loaded along {term} and until {at}, before any member runs; prints time, position and notes as JSON."
                      type: array
                      items: { type: string }
                    log:
                      description: For point-in-time recovery (docs/backup-profiles.md); needs recover.
                      type: object
                      required: [mark, save, load]
                      properties:
                        mark:
                          description: Writes the time into the log, and prints where that stands as JSON.
                          type: array
                          items: { type: string }
                        save:
                          description: "Prints the log from {from} of {fromTerm} to {to} of {term}."
                          type: array
                          items: { type: string }
                        load:
                          description: Takes what save has printed, one piece after the other.
                          type: array
                          items: { type: string }
                        keptBy: { type: string, description: The setting that says how much log a member keeps. }
                    rewrite:
                      description: Regular expressions that are replaced in the commands, variables and configuration of a restored set.
                      type: array
                      items:
                        type: object
                        required: [match, to]
                        properties: { match: { type: string }, to: { type: string } }
                    shares:
                      description: Regular expressions that show in those that a restored set would meet its source.
                      type: array
                      items:
                        type: object
                        required: [match, says]
                        properties: { match: { type: string }, says: { type: string } }
                    namespaceVariable: { type: string, description: Is set to the namespace of a restored member. }
                    stateAnnotations:
                      description: ConfigMaps and Endpoints with the labels of the members and one of these are deleted before a restore.
                      type: array
                      items: { type: string }
                  x-kubernetes-validations:
                    - { rule: "!has(self.log) || has(self.recover)", message: log needs recover }
