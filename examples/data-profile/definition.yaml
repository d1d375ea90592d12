# The output of "perdure crds dataprofiles". Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: dataprofiles.perdure.dev
spec:
  group: perdure.dev
  scope: Cluster
  names:
    kind: DataProfile
    listKind: DataProfileList
    plural: dataprofiles
    singular: dataprofile
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          description: Tells Perdure how to query, switch over and back up a database. Its commands run in pods with the caller's permissions, so only cluster administrators should be able to write one.
          type: object
          properties:
            spec:
              description: The queries and actions for one kind of database.
              type: object
              properties:
                images:
                  description: The image names that this profile matches, without registry and tag.
                  type: array
                  items:
                    type: string
                unit:
                  description: The unit of log positions, such as bytes.
                  type: string
                votes:
                  description: True if a quorum of members commits writes; false if one leader writes and the others replicate from it.
                  type: boolean
                verdicts:
                  description: True if the facts healthy, mayStop and mayLeave decide, and roles are optional. Otherwise they are computed from roles and positions, and can only object.
                  type: boolean
                timeoutSeconds:
                  description: How long a query may take. Default 5.
                  type: integer
                  minimum: 1
                  maximum: 600
                idleSeconds:
                  description: How often a DataPolicy queries the members while it has nothing to do. Default 60.
                  type: integer
                  minimum: 1
                discover:
                  description: Environment variables for the profile's commands. Each is the first group of a regular expression on the container's command line.
                  type: object
                  additionalProperties:
                    type: string
                observe:
                  description: Read-only queries for each member. Each sets one of http, exec and sql.
                  type: array
                  items:
                    type: object
                    properties:
                      http:
                        description: An HTTP request through pods/proxy. The response must be JSON.
                        type: object
                        properties:
                          port:
                            description: The port of the pod.
                            type: integer
                            minimum: 1
                            maximum: 65535
                          path:
                            description: The path of the URL.
                            type: string
                          post:
                            description: Sends a POST with this JSON body instead of a GET.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                        required:
                          - port
                          - path
                      exec:
                        description: A command to run in the database container. Its output is read as text.
                        type: object
                        properties:
                          command:
                            description: The command and its arguments. No shell is involved.
                            type: array
                            items:
                              type: string
                            minItems: 1
                        required:
                          - command
                      sql:
                        description: A statement to run with psql. A query must return one row with one JSON value.
                        type: string
                      sendTo:
                        description: "any sends it to one member that responds, and only once for all members unless it contains {member}. Default: member."
                        type: string
                        enum:
                          - member
                          - any
                      leaderOnly:
                        description: Send it only to a member that an earlier query found to be the leader.
                        type: boolean
                      facts:
                        description: How to extract facts from the response. {member} is the name of the pod. See docs/write-a-profile.md for the keys.
                        type: object
                        additionalProperties:
                          type: object
                          properties:
                            json:
                              description: A path such as .a.b, or a list of paths of which the first that exists is used.
                              x-kubernetes-preserve-unknown-fields: true
                            match:
                              description: A regular expression whose first group is the value. It is applied to the output, or to the value that json found.
                              type: string
                            same:
                              description: Two paths. The value is true if they hold the same value, and false otherwise.
                              type: array
                              items:
                                type: string
                              minItems: 2
                              maxItems: 2
                            count:
                              description: The path of a list. The value is its length.
                              type: string
                            except:
                              description: With count, a path within each item. Items where it is true are not counted.
                              type: string
                            unless:
                              description: A path. If its value is true, the fact is unknown.
                              type: string
                            map:
                              description: Translates the database's values. A value that is not listed is unknown.
                              type: object
                              additionalProperties:
                                type: string
                    required:
                      - facts
                  minItems: 1
                handOver:
                  description: Requests a switchover from the leader. {leader} and {candidate} are pod names, and {id} is the candidate's id fact. Set one of http, exec and sql.
                  type: object
                  properties:
                    http:
                      description: An HTTP request through pods/proxy. The response must be JSON.
                      type: object
                      properties:
                        port:
                          description: The port of the pod.
                          type: integer
                          minimum: 1
                          maximum: 65535
                        path:
                          description: The path of the URL.
                          type: string
                        post:
                          description: Sends a POST with this JSON body instead of a GET.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                        - port
                        - path
                    exec:
                      description: A command to run in the database container. Its output is read as text.
                      type: object
                      properties:
                        command:
                          description: The command and its arguments. No shell is involved.
                          type: array
                          items:
                            type: string
                          minItems: 1
                      required:
                        - command
                    sql:
                      description: A statement to run with psql. A query must return one row with one JSON value.
                      type: string
                    otherwise:
                      description: The request to send instead if http fails with a 4xx status.
                      type: object
                      properties:
                        http:
                          description: An HTTP request through pods/proxy. The response must be JSON.
                          type: object
                          properties:
                            port:
                              description: The port of the pod.
                              type: integer
                              minimum: 1
                              maximum: 65535
                            path:
                              description: The path of the URL.
                              type: string
                            post:
                              description: Sends a POST with this JSON body instead of a GET.
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - port
                            - path
                        exec:
                          description: A command to run in the database container. Its output is read as text.
                          type: object
                          properties:
                            command:
                              description: The command and its arguments. No shell is involved.
                              type: array
                              items:
                                type: string
                              minItems: 1
                          required:
                            - command
                        sql:
                          description: A statement to run with psql. A query must return one row with one JSON value.
                          type: string
                leave:
                  description: Makes a remaining member remove another from the membership. {leaving} is its pod name, and {id} its id fact. Set one of http, exec and sql.
                  type: object
                  properties:
                    http:
                      description: An HTTP request through pods/proxy. The response must be JSON.
                      type: object
                      properties:
                        port:
                          description: The port of the pod.
                          type: integer
                          minimum: 1
                          maximum: 65535
                        path:
                          description: The path of the URL.
                          type: string
                        post:
                          description: Sends a POST with this JSON body instead of a GET.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                        - port
                        - path
                    exec:
                      description: A command to run in the database container. Its output is read as text.
                      type: object
                      properties:
                        command:
                          description: The command and its arguments. No shell is involved.
                          type: array
                          items:
                            type: string
                          minItems: 1
                      required:
                        - command
                    sql:
                      description: A statement to run with psql. A query must return one row with one JSON value.
                      type: string
                    otherwise:
                      description: The request to send instead if http fails with a 4xx status.
                      type: object
                      properties:
                        http:
                          description: An HTTP request through pods/proxy. The response must be JSON.
                          type: object
                          properties:
                            port:
                              description: The port of the pod.
                              type: integer
                              minimum: 1
                              maximum: 65535
                            path:
                              description: The path of the URL.
                              type: string
                            post:
                              description: Sends a POST with this JSON body instead of a GET.
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - port
                            - path
                        exec:
                          description: A command to run in the database container. Its output is read as text.
                          type: object
                          properties:
                            command:
                              description: The command and its arguments. No shell is involved.
                              type: array
                              items:
                                type: string
                              minItems: 1
                          required:
                            - command
                        sql:
                          description: A statement to run with psql. A query must return one row with one JSON value.
                          type: string
                forget:
                  description: Makes each remaining member in turn forget the deleted pod {leaving}, until it reports fewer voters. Set one of http, exec and sql.
                  type: object
                  properties:
                    http:
                      description: An HTTP request through pods/proxy. The response must be JSON.
                      type: object
                      properties:
                        port:
                          description: The port of the pod.
                          type: integer
                          minimum: 1
                          maximum: 65535
                        path:
                          description: The path of the URL.
                          type: string
                        post:
                          description: Sends a POST with this JSON body instead of a GET.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                        - port
                        - path
                    exec:
                      description: A command to run in the database container. Its output is read as text.
                      type: object
                      properties:
                        command:
                          description: The command and its arguments. No shell is involved.
                          type: array
                          items:
                            type: string
                          minItems: 1
                      required:
                        - command
                    sql:
                      description: A statement to run with psql. A query must return one row with one JSON value.
                      type: string
                    otherwise:
                      description: The request to send instead if http fails with a 4xx status.
                      type: object
                      properties:
                        http:
                          description: An HTTP request through pods/proxy. The response must be JSON.
                          type: object
                          properties:
                            port:
                              description: The port of the pod.
                              type: integer
                              minimum: 1
                              maximum: 65535
                            path:
                              description: The path of the URL.
                              type: string
                            post:
                              description: Sends a POST with this JSON body instead of a GET.
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - port
                            - path
                        exec:
                          description: A command to run in the database container. Its output is read as text.
                          type: object
                          properties:
                            command:
                              description: The command and its arguments. No shell is involved.
                              type: array
                              items:
                                type: string
                              minItems: 1
                          required:
                            - command
                        sql:
                          description: A statement to run with psql. A query must return one row with one JSON value.
                          type: string
                actions:
                  description: "Long actions by name: beforeStop, afterStart, drain, cancelDrain, afterLeave and afterRollout. Each request must be idempotent, and is repeated until the action is complete. {member} is the pod, and {id} its id fact."
                  type: object
                  additionalProperties:
                    description: Set one of http, exec and sql.
                    type: object
                    properties:
                      http:
                        description: An HTTP request through pods/proxy. The response must be JSON.
                        type: object
                        properties:
                          port:
                            description: The port of the pod.
                            type: integer
                            minimum: 1
                            maximum: 65535
                          path:
                            description: The path of the URL.
                            type: string
                          post:
                            description: Sends a POST with this JSON body instead of a GET.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                        required:
                          - port
                          - path
                      exec:
                        description: A command to run in the database container. Its output is read as text.
                        type: object
                        properties:
                          command:
                            description: The command and its arguments. No shell is involved.
                            type: array
                            items:
                              type: string
                            minItems: 1
                        required:
                          - command
                      sql:
                        description: A statement to run with psql. A query must return one row with one JSON value.
                        type: string
                      sendTo:
                        description: "member sends it to the member itself. Default: any, a member that is not being removed."
                        type: string
                        enum:
                          - member
                          - any
                      until:
                        type: object
                        properties:
                          json:
                            description: A path such as .a.b, or a list of paths of which the first that exists is used.
                            x-kubernetes-preserve-unknown-fields: true
                          match:
                            description: A regular expression whose first group is the value. It is applied to the output, or to the value that json found.
                            type: string
                          same:
                            description: Two paths. The value is true if they hold the same value, and false otherwise.
                            type: array
                            items:
                              type: string
                            minItems: 2
                            maxItems: 2
                          count:
                            description: The path of a list. The value is its length.
                            type: string
                          except:
                            description: With count, a path within each item. Items where it is true are not counted.
                            type: string
                          unless:
                            description: A path. If its value is true, the fact is unknown.
                            type: string
                          map:
                            description: Translates the database's values. A value that is not listed is unknown.
                            type: object
                            additionalProperties:
                              type: string
                        description: "Extracts true from the response when the action is complete. Default: the request succeeds."
                      blocked:
                        type: object
                        properties:
                          json:
                            description: A path such as .a.b, or a list of paths of which the first that exists is used.
                            x-kubernetes-preserve-unknown-fields: true
                          match:
                            description: A regular expression whose first group is the value. It is applied to the output, or to the value that json found.
                            type: string
                          same:
                            description: Two paths. The value is true if they hold the same value, and false otherwise.
                            type: array
                            items:
                              type: string
                            minItems: 2
                            maxItems: 2
                          count:
                            description: The path of a list. The value is its length.
                            type: string
                          except:
                            description: With count, a path within each item. Items where it is true are not counted.
                            type: string
                          unless:
                            description: A path. If its value is true, the fact is unknown.
                            type: string
                          map:
                            description: Translates the database's values. A value that is not listed is unknown.
                            type: object
                            additionalProperties:
                              type: string
                        description: Extracts true if the action cannot advance.
                      progress:
                        type: object
                        properties:
                          json:
                            description: A path such as .a.b, or a list of paths of which the first that exists is used.
                            x-kubernetes-preserve-unknown-fields: true
                          match:
                            description: A regular expression whose first group is the value. It is applied to the output, or to the value that json found.
                            type: string
                          same:
                            description: Two paths. The value is true if they hold the same value, and false otherwise.
                            type: array
                            items:
                              type: string
                            minItems: 2
                            maxItems: 2
                          count:
                            description: The path of a list. The value is its length.
                            type: string
                          except:
                            description: With count, a path within each item. Items where it is true are not counted.
                            type: string
                          unless:
                            description: A path. If its value is true, the fact is unknown.
                            type: string
                          map:
                            description: Translates the database's values. A value that is not listed is unknown.
                            type: object
                            additionalProperties:
                              type: string
                        description: Extracts a text that describes the progress, or why it is blocked.
                      remaining:
                        type: object
                        properties:
                          json:
                            description: A path such as .a.b, or a list of paths of which the first that exists is used.
                            x-kubernetes-preserve-unknown-fields: true
                          match:
                            description: A regular expression whose first group is the value. It is applied to the output, or to the value that json found.
                            type: string
                          same:
                            description: Two paths. The value is true if they hold the same value, and false otherwise.
                            type: array
                            items:
                              type: string
                            minItems: 2
                            maxItems: 2
                          count:
                            description: The path of a list. The value is its length.
                            type: string
                          except:
                            description: With count, a path within each item. Items where it is true are not counted.
                            type: string
                          unless:
                            description: A path. If its value is true, the fact is unknown.
                            type: string
                          map:
                            description: Translates the database's values. A value that is not listed is unknown.
                            type: object
                            additionalProperties:
                              type: string
                        description: Extracts the number of partitions, shards or the like that are left.
                  maxProperties: 6
                  x-kubernetes-validations:
                    - rule: self.all(name, name in ['beforeStop','afterStart','drain','cancelDrain','afterLeave','afterRollout'])
                      message: the name of an action must be one of beforeStop, afterStart, drain, cancelDrain, afterLeave, afterRollout
                backup:
                  description: The commands that perdure backup and perdure restore run in the database container. See docs/backup-profiles.md.
                  type: object
                  properties:
                    save:
                      description: Writes the data to standard output.
                      type: array
                      items:
                        type: string
                    load:
                      description: Reads the output of save into an empty volume, while no server is running.
                      type: array
                      items:
                        type: string
                    read:
                      description: Prints all data that the running database can read.
                      type: array
                      items:
                        type: string
                    survey:
                      description: Prints where the running database stores its data, and what save does not include.
                      type: array
                      items:
                        type: string
                    count:
                      description: "Prints one line for each table or keyspace: its name, its count, and the count that a restore must have."
                      type: array
                      items:
                        type: string
                    files:
                      description: Replaces save where restic can copy the files of the survey straight from their claims.
                      type: object
                      properties:
                        hold:
                          description: Enters backup mode and prints "started". After a line of input, leaves it and prints "stopped STATE".
                          type: array
                          items:
                            type: string
                        rest:
                          description: Prints what load needs besides the files, given that {state}.
                          type: array
                          items:
                            type: string
                        exceptRoles:
                          description: The survey's locations that rest covers.
                          type: array
                          items:
                            type: string
                        exclude:
                          description: "By role: the names at the top of that location that are not copied."
                          type: object
                          additionalProperties:
                            type: array
                            items:
                              type: string
                        excludeNames:
                          description: Patterns for names at any depth that are not copied.
                          type: array
                          items:
                            type: string
                      required:
                        - hold
                        - rest
                        - exceptRoles
                        - exclude
                        - excludeNames
                    finish:
                      description: Runs in the restored member, and removes what only its first start needed.
                      type: array
                      items:
                        type: string
                    query:
                      description: Prints the result of {query} in {database}, for restore --query.
                      type: array
                      items:
                        type: string
                    checks:
                      description: The database's own verifiers. A restore fails if one exits with a status other than 0.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: The name shown in the report.
                            type: string
                          stage:
                            description: files runs right after load; server runs in the restored member.
                            type: string
                            enum:
                              - files
                              - server
                          command:
                            description: The command and its arguments.
                            type: array
                            items:
                              type: string
                        required:
                          - name
                          - stage
                          - command
                    durableWrite:
                      description: "Makes the restored server write to its volume and sync, without changing the user's data. Prints one row: detail if that is proved, or else failed, skipped or unknown, then a tab and a text."
                      type: array
                      items:
                        type: string
                    loadsEveryMember:
                      description: "True if members cannot copy the data from the first one: load runs for each, and all start together."
                      type: boolean
                    resolvesOwnName:
                      description: True if load looks up the member's DNS name. The name is then added to the loader's hosts file.
                      type: boolean
                    verbatim:
                      description: True if save prints values as they are stored, and load converts none. The backup's checksums then prove the values.
                      type: boolean
                    keepsPosition:
                      description: False if a restored database does not report the log position of its source.
                      type: boolean
                    recover:
                      description: Replays the loaded log along timeline {term} up to {at}, before any member starts. Prints time, position and notes as JSON.
                      type: array
                      items:
                        type: string
                    log:
                      description: Commands for point-in-time recovery. Requires recover.
                      type: object
                      properties:
                        mark:
                          description: Writes the current time into the log, and prints its position as JSON.
                          type: array
                          items:
                            type: string
                        save:
                          description: Prints the log from position {from} of term {fromTerm} to position {to} of term {term}.
                          type: array
                          items:
                            type: string
                        load:
                          description: Reads the output of save, one segment at a time.
                          type: array
                          items:
                            type: string
                        keptBy:
                          description: The name of the setting that controls how much log a member retains.
                          type: string
                        digest:
                          description: Prints a checksum of the log just before the positions {marked} and {to}, or nothing if that log is gone. It reveals a volume that was rolled back.
                          type: array
                          items:
                            type: string
                        unreplayable:
                          description: Prints a line for each thing in the range of save that cannot be replayed onto a backup with these {locations}. The range begins at about the time {since}.
                          type: array
                          items:
                            type: string
                        batches:
                          description: Commands for a log that does not fit on the volume.
                          type: object
                          properties:
                            room:
                              description: Prints the free bytes.
                              type: array
                              items:
                                type: string
                            replay:
                              description: Replays the loaded log of term {term} up to the time {at}, and deletes it.
                              type: array
                              items:
                                type: string
                          required:
                            - room
                            - replay
                      required:
                        - mark
                        - save
                        - load
                    rewrite:
                      description: Replacements in the commands, environment and configuration of a restored StatefulSet.
                      type: array
                      items:
                        type: object
                        properties:
                          match:
                            description: A regular expression.
                            type: string
                          to:
                            description: Its replacement.
                            type: string
                        required:
                          - match
                          - to
                    shares:
                      description: Patterns that show that a restored StatefulSet would share something with its source.
                      type: array
                      items:
                        type: object
                        properties:
                          match:
                            description: A regular expression.
                            type: string
                          says:
                            description: What would be shared, for the error message.
                            type: string
                        required:
                          - match
                          - says
                    namespaceVariable:
                      description: An environment variable to set to the namespace of a restored member.
                      type: string
                    stateAnnotations:
                      description: ConfigMaps and Endpoints that have the members' labels and one of these annotations are deleted before a restore.
                      type: array
                      items:
                        type: string
                  required:
                    - save
                    - load
                    - read
                  x-kubernetes-validations:
                    - rule: "!has(self.log) || has(self.recover)"
                      message: log requires recover
                hooks:
                  description: Commands that run in the database container around the copy of a member's claims.
                  type: object
                  properties:
                    pre:
                      description: Makes the files consistent.
                      type: array
                      items:
                        type: string
                      minItems: 1
                    post:
                      description: Undoes pre. It also runs after a failure.
                      type: array
                      items:
                        type: string
                      minItems: 1
              required:
                - observe
          required:
            - spec
