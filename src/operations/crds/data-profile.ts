import { ACTION_NAMES } from '../base/data-policy.ts';
import { ANY_FIELDS, crd, flag, freeForm, integer, listOf, mapOf, object, STRING, strings, text } from './schema.ts';

const request = {
  http: object(
    'An HTTP request through pods/proxy. The response must be JSON.',
    {
      port: integer('The port of the pod.', { minimum: 1, maximum: 65535 }),
      path: text('The path of the URL.'),
      post: freeForm('Sends a POST with this JSON body instead of a GET.'),
    },
    { required: ['port', 'path'] },
  ),
  exec: object(
    'A command to run in the database container. Its output is read as text.',
    { command: strings('The command and its arguments. No shell is involved.', { minItems: 1 }) },
    { required: ['command'] },
  ),
  sql: text('A statement to run with psql. A query must return one row with one JSON value.'),
};

const action = (description: string) =>
  object(`${description} Set one of http, exec and sql.`, {
    ...request,
    otherwise: object('The request to send instead if http fails with a 4xx status.', request),
  });

const extraction = {
  type: 'object',
  properties: {
    json: {
      description: 'A path such as .a.b, or a list of paths of which the first that exists is used.',
      ...ANY_FIELDS,
    },
    match: text(
      'A regular expression whose first group is the value. It is applied to the output, or to the value that json found.',
    ),
    same: strings('Two paths. The value is true if they hold the same value, and false otherwise.', {
      minItems: 2,
      maxItems: 2,
    }),
    count: text('The path of a list. The value is its length.'),
    except: text('With count, a path within each item. Items where it is true are not counted.'),
    unless: text('A path. If its value is true, the fact is unknown.'),
    map: mapOf("Translates the database's values. A value that is not listed is unknown.", STRING),
  },
};

const extracts = (description: string) => ({ ...extraction, description });
const sendTo = (description: string) => text(description, { enum: ['member', 'any'] });

const actions = {
  ...mapOf(
    'Long actions by name: beforeStop, afterStart, drain, cancelDrain, afterLeave and afterRollout. Each request must be idempotent, and is repeated until the action is complete. {member} is the pod, and {id} its id fact.',
    object('Set one of http, exec and sql.', {
      ...request,
      sendTo: sendTo('member sends it to the member itself. Default: any, a member that is not being removed.'),
      until: extracts('Extracts true from the response when the action is complete. Default: the request succeeds.'),
      blocked: extracts('Extracts true if the action cannot advance.'),
      progress: extracts('Extracts a text that describes the progress, or why it is blocked.'),
      remaining: extracts('Extracts the number of partitions, shards or the like that are left.'),
    }),
  ),
  maxProperties: ACTION_NAMES.length,
  'x-kubernetes-validations': [
    {
      rule: `self.all(name, name in ${JSON.stringify(ACTION_NAMES).replaceAll('"', "'")})`,
      message: `the name of an action must be one of ${ACTION_NAMES.join(', ')}`,
    },
  ],
};

const backup = object(
  'The commands that perdure backup and perdure restore run in the database container. See docs/backup-profiles.md.',
  {
    save: strings('Writes the data to standard output.'),
    load: strings('Reads the output of save into an empty volume, while no server is running.'),
    read: strings('Prints all data that the running database can read.'),
    survey: strings('Prints where the running database stores its data, and what save does not include.'),
    count: strings(
      'Prints one line for each table or keyspace: its name, its count, and the count that a restore must have.',
    ),
    files: object(
      'Replaces save where restic can copy the files of the survey straight from their claims.',
      {
        hold: strings(
          'Enters backup mode and prints "started". After a line of input, leaves it and prints "stopped STATE".',
        ),
        rest: strings('Prints what load needs besides the files, given that {state}.'),
        exceptRoles: strings("The survey's locations that rest covers."),
        exclude: mapOf('By role: the names at the top of that location that are not copied.', {
          type: 'array',
          items: STRING,
        }),
        excludeNames: strings('Patterns for names at any depth that are not copied.'),
      },
      { required: ['hold', 'rest', 'exceptRoles', 'exclude', 'excludeNames'] },
    ),
    finish: strings('Runs in the restored member, and removes what only its first start needed.'),
    query: strings('Prints the result of {query} in {database}, for restore --query.'),
    checks: listOf(
      "The database's own verifiers. A restore fails if one exits with a status other than 0.",
      {
        name: text('The name shown in the report.'),
        stage: text('files runs right after load; server runs in the restored member.', { enum: ['files', 'server'] }),
        command: strings('The command and its arguments.'),
      },
      ['name', 'stage', 'command'],
    ),
    durableWrite: strings(
      "Makes the restored server write to its volume and sync, without changing the user's data. Prints one row: detail if that is proved, or else failed, skipped or unknown, then a tab and a text.",
    ),
    loadsEveryMember: flag(
      'True if members cannot copy the data from the first one: load runs for each, and all start together.',
    ),
    resolvesOwnName: flag(
      "True if load looks up the member's DNS name. The name is then added to the loader's hosts file.",
    ),
    verbatim: flag(
      "True if save prints values as they are stored, and load converts none. The backup's checksums then prove the values.",
    ),
    keepsPosition: flag('False if a restored database does not report the log position of its source.'),
    recover: strings(
      'Replays the loaded log along timeline {term} up to {at}, before any member starts. Prints time, position and notes as JSON.',
    ),
    log: object(
      'Commands for point-in-time recovery. Requires recover.',
      {
        mark: strings('Writes the current time into the log, and prints its position as JSON.'),
        save: strings('Prints the log from position {from} of term {fromTerm} to position {to} of term {term}.'),
        load: strings('Reads the output of save, one segment at a time.'),
        keptBy: text('The name of the setting that controls how much log a member retains.'),
        digest: strings(
          'Prints a checksum of the log just before the positions {marked} and {to}, or nothing if that log is gone. It reveals a volume that was rolled back.',
        ),
        unreplayable: strings(
          'Prints a line for each thing in the range of save that cannot be replayed onto a backup with these {locations}. The range begins at about the time {since}.',
        ),
        batches: object(
          'Commands for a log that does not fit on the volume.',
          {
            room: strings('Prints the free bytes.'),
            replay: strings('Replays the loaded log of term {term} up to the time {at}, and deletes it.'),
          },
          { required: ['room', 'replay'] },
        ),
      },
      { required: ['mark', 'save', 'load'] },
    ),
    rewrite: listOf(
      'Replacements in the commands, environment and configuration of a restored StatefulSet.',
      { match: text('A regular expression.'), to: text('Its replacement.') },
      ['match', 'to'],
    ),
    shares: listOf(
      'Patterns that show that a restored StatefulSet would share something with its source.',
      { match: text('A regular expression.'), says: text('What would be shared, for the error message.') },
      ['match', 'says'],
    ),
    namespaceVariable: text('An environment variable to set to the namespace of a restored member.'),
    stateAnnotations: strings(
      "ConfigMaps and Endpoints that have the members' labels and one of these annotations are deleted before a restore.",
    ),
  },
  {
    required: ['save', 'load', 'read'],
    'x-kubernetes-validations': [{ rule: '!has(self.log) || has(self.recover)', message: 'log requires recover' }],
  },
);

const spec = object(
  'The queries and actions for one kind of database.',
  {
    images: strings('The image names that this profile matches, without registry and tag.'),
    unit: text('The unit of log positions, such as bytes.'),
    votes: flag(
      'True if a quorum of members commits writes; false if one leader writes and the others replicate from it.',
    ),
    verdicts: flag(
      'True if the facts healthy, mayStop and mayLeave decide, and roles are optional. Otherwise they are computed from roles and positions, and can only object.',
    ),
    timeoutSeconds: integer('How long a query may take. Default 5.', { minimum: 1, maximum: 600 }),
    idleSeconds: integer('How often a DataPolicy queries the members while it has nothing to do. Default 60.', {
      minimum: 1,
    }),
    discover: mapOf(
      "Environment variables for the profile's commands. Each is the first group of a regular expression on the container's command line.",
      STRING,
    ),
    observe: {
      ...listOf(
        'Read-only queries for each member. Each sets one of http, exec and sql.',
        {
          ...request,
          sendTo: sendTo(
            'any sends it to one member that responds, and only once for all members unless it contains {member}. Default: member.',
          ),
          leaderOnly: flag('Send it only to a member that an earlier query found to be the leader.'),
          facts: mapOf(
            'How to extract facts from the response. {member} is the name of the pod. See docs/write-a-profile.md for the keys.',
            extraction,
          ),
        },
        ['facts'],
      ),
      minItems: 1,
    },
    handOver: action(
      "Requests a switchover from the leader. {leader} and {candidate} are pod names, and {id} is the candidate's id fact.",
    ),
    leave: action(
      'Makes a remaining member remove another from the membership. {leaving} is its pod name, and {id} its id fact.',
    ),
    forget: action(
      'Makes each remaining member in turn forget the deleted pod {leaving}, until it reports fewer voters.',
    ),
    actions,
    backup,
    hooks: object("Commands that run in the database container around the copy of a member's claims.", {
      pre: strings('Makes the files consistent.', { minItems: 1 }),
      post: strings('Undoes pre. It also runs after a failure.', { minItems: 1 }),
    }),
  },
  { required: ['observe'] },
);

export const DATA_PROFILE_CRD = crd({
  kind: 'DataProfile',
  plural: 'dataprofiles',
  scope: 'Cluster',
  schema: object(
    "Tells Perdure how to query, switch over and back up a database. Its commands run in pods with the caller's permissions, so only cluster administrators should be able to write one.",
    { spec },
    { required: ['spec'] },
  ),
});
