import { parseQuantity } from '../../../base/quantity.ts';
import { labelSelectorMatcher } from '../../../schema/selectors.ts';
import { majorityOf } from '../../base/facts/quorum.ts';
import { commandLine, settingsOf, variablesOf } from '../../base/facts/settings.ts';
import { risk } from '../../base/finding.ts';
import { listed } from '../../base/text.ts';
import { imageName } from '../../databases/image-name.ts';
import { type Asked, check, edited, inTemplate, patched } from '../rule.ts';
import { configUnread } from './postgres.ts';

export const noMemory = check({
  id: 'no-memory-request',
  severity: 'risk',
  summary: 'The database container has no memory request',
  rule: {
    text: 'A node that runs short of memory ends first what uses more than it has asked for; who asks for nothing always does. The scheduler counts nothing for it either.',
    source: 'spec.template.spec.containers[].resources.requests',
  },
  finds(asked) {
    const { database, main } = asked;
    const { requests, limits } = main.resources ?? {};
    if (database === null || (requests?.memory ?? limits?.memory) !== undefined) return null;
    // No limit: a guessed one would kill a database that uses more.
    const resources = { requests: { memory: '1Gi' } };
    return {
      says: `${database.name} asks for no memory: it is among the first to be killed when its node runs short`,
      ways: [
        inTemplate(asked, 'ask for what it uses (the figure is an example)', {
          containers: [{ name: main.name, resources }],
        }),
      ],
    };
  },
});

const HEAP = /(-Xmx|(?<!MIN|INITIAL)_HEAP_SIZE=)(\d+)([kmg])?\b/i;
const UNIT: Readonly<Record<string, number>> = { k: 2 ** 10, m: 2 ** 20, g: 2 ** 30 };

export const heapTooLarge = check({
  id: 'heap-too-large',
  severity: 'warning',
  summary: 'The Java heap is as large as the memory limit',
  rule: {
    text: 'A Java program uses memory beside its heap, for threads, buffers and code. Over the limit the kernel kills it.',
    source: 'spec.template.spec.containers[].resources.limits',
  },
  finds(asked) {
    for (const container of asked.spec.containers) {
      const limit = container.resources?.limits?.memory;
      const variables = [...variablesOf(container, asked.set, asked.world)].map((pair) => pair.join('='));
      const heap = HEAP.exec([commandLine(container), ...variables].join(' '));
      if (limit === undefined || heap === null) continue;
      // Start scripts count in megabytes, Java in bytes.
      const [, how, size, unit = how === '-Xmx' ? '' : 'm'] = heap;
      const bytes = Number(size) * (UNIT[unit.toLowerCase()] ?? 1);
      const most = Number(parseQuantity(String(limit)).unscaled) * 10 ** parseQuantity(String(limit)).scale;
      if (bytes < most * 0.9) continue;
      return {
        says: `container ${container.name} may fill a heap of ${size}${unit} within a limit of ${limit}: it is killed before the heap is full`,
        ways: [edited(asked, 'make the heap half of the limit')],
      };
    }
    return null;
  },
});

/** A major version alone: the next release of it comes with the next start of a member. */
export const imageMoves = check({
  id: 'image-moves',
  severity: 'note',
  summary: 'The image tag names a release series, not a release',
  rule: {
    text: 'Tags such as 17 are moved to each release of that version. Members that start at different times run different ones.',
    source: 'spec.template.spec.containers[].image',
  },
  finds(asked) {
    const { name, tag, digest } = imageName(asked.main.image);
    // Releases of PostgreSQL have two numbers, those of the others three.
    const [series] =
      (asked.database?.name === 'PostgreSQL' ? /^\d+(?=-[a-z]|$)/ : /^\d+(\.\d+)?(?=-[a-z]|$)/).exec(tag) ?? [];
    if (asked.database === null || digest || series === undefined) return null;
    const image = `${asked.main.image?.slice(0, -tag.length)}${series}.RELEASE${tag.slice(series.length)}`;
    return {
      says: `${name}:${tag} is another release after each of its updates: a member that starts anew may run a newer one than its peers`,
      ways: [
        inTemplate(asked, 'name the release that runs', {
          containers: [{ name: asked.main.name, image }],
        }),
      ],
    };
  },
});

/** Options and programs that a version no longer has. */
const REMOVED = [
  {
    image: 'MongoDB',
    since: 4.2,
    words: ['--smallfiles', '--noprealloc', '--nssize', '--quota', '--quotaFiles', '--repairpath'],
    source: 'MongoDB 4.2 release notes, removed MMAPv1 options',
  },
] as const;

export const argumentRemoved = check({
  id: 'argument-removed',
  severity: 'warning',
  summary: 'The server is started with an option that its version no longer has',
  rule: {
    text: 'A program that does not know one of its options does not start.',
    source: 'MongoDB 4.2 release notes: removed MMAPv1 options',
  },
  finds(asked) {
    const { database, main } = asked;
    const { tag } = imageName(main.image);
    const version = Number.parseFloat(tag);
    const words = [...(main.command ?? []), ...(main.args ?? [])];
    const rule = REMOVED.find(({ image, since }) => image === database?.name && version >= since);
    const gone = rule?.words.filter((word) => words.includes(word)) ?? [];
    if (gone.length === 0) return null;
    return {
      says: `${database?.name} ${tag} no longer knows ${listed(gone)}: it does not start`,
      ways: [edited(asked, 'leave them out')],
    };
  },
});

export const probeProgramRemoved = check({
  id: 'shell-removed',
  severity: 'warning',
  summary: 'A probe runs a client that the image no longer has',
  rule: {
    text: 'Images of MongoDB 6.0 and later have mongosh in place of mongo.',
    source: 'MongoDB 6.0 release notes: legacy mongo shell removed',
  },
  finds(asked) {
    const { database, main } = asked;
    const { tag } = imageName(main.image);
    const version = Number.parseFloat(tag);
    const probes = [main.livenessProbe, main.readinessProbe, main.startupProbe];
    const old = probes.some((probe) => /(^|\s)mongo(\s|$)/.test((probe?.exec?.command ?? []).join(' ')));
    if (database?.name !== 'MongoDB' || !(version >= 6) || !old) return null;
    return {
      says: `its probes run mongo, which the image of MongoDB ${tag} does not have: they always fail`,
      ways: [edited(asked, 'run mongosh')],
    };
  },
});

export const rolloutTooWide = check({
  id: 'rollout-too-wide',
  severity: 'risk',
  summary: 'maxUnavailable lets a rollout stop too many members at once',
  rule: {
    text: 'A rollout takes as many members at once as maxUnavailable says, and asks no budget.',
    source: 'spec.updateStrategy.rollingUpdate.maxUnavailable',
  },
  finds(asked) {
    const { set, replicas, database } = asked;
    const written = set.spec.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1;
    const away = typeof written === 'string' ? Math.floor((Number.parseInt(written, 10) * replicas) / 100) : written;
    if (database === null || replicas < 2 || away < 2) return null;
    if (database.votes && replicas - away >= majorityOf(replicas)) return null;
    return {
      says: `a rollout takes ${away} of ${replicas} members of ${database.name} at once`,
      ways: [
        patched(asked, 'take one at a time', { spec: { updateStrategy: { rollingUpdate: { maxUnavailable: 1 } } } }),
      ],
    };
  },
});

export const noUndo = check({
  id: 'no-undo',
  severity: 'risk',
  summary: 'revisionHistoryLimit is 0',
  rule: {
    text: 'kubectl rollout undo goes back to a revision that is kept; with a limit of 0 none is.',
    source: 'spec.revisionHistoryLimit',
  },
  finds(asked) {
    if (asked.set.spec.revisionHistoryLimit !== 0) return null;
    return {
      says: 'no earlier revision is kept: a bad rollout cannot be undone',
      ways: [patched(asked, 'keep some', { spec: { revisionHistoryLimit: 10 } })],
    };
  },
});

export const updatesByHand = check({
  id: 'updates-by-hand',
  severity: 'note',
  summary: 'The update strategy is OnDelete',
  rule: {
    text: 'With OnDelete a pod keeps its revision until somebody deletes it.',
    source: 'spec.updateStrategy.type',
  },
  finds(asked) {
    if (asked.set.spec.updateStrategy?.type !== 'OnDelete') return null;
    return {
      says: 'a new version reaches a member when its pod is deleted, or its node drained: then at any time',
      ways: [
        patched(
          asked,
          'roll updates out, unless members need an order or a hand to come back',
          { spec: { updateStrategy: { type: 'RollingUpdate' } } },
          risk('outdated members restart at once, from the highest down, whoever leads'),
        ),
      ],
    };
  },
});

const SECRET = /(PASSWORD|PASSWD|SECRET_KEY|ACCESS_KEY|(?<!CLUSTER_|INITIAL_)TOKEN)$/i;
/** A reference, a path, a switch or a list of options. */
const NO_SECRET = /^(\$\(|\/|(yes|no|true|false|simple)?$|\w+,[\w-]+=)/i;

export const passwordWritten = check({
  id: 'password-written',
  severity: 'risk',
  summary: 'A password is in the manifest in plain text',
  rule: {
    text: 'Who may read the set, or its manifest, reads the values of its variables; a Secret has rights of its own.',
    source: 'spec.template.spec.containers[].env[].valueFrom.secretKeyRef',
  },
  finds(asked) {
    for (const { name: container, env = [] } of [...(asked.spec.initContainers ?? []), ...asked.spec.containers]) {
      const open = env.filter(
        ({ name, value = '' }) => SECRET.test(name) && !/ALLOW|RANDOM/.test(name) && !NO_SECRET.test(value),
      );
      if (open.length === 0) continue;
      const [first] = open;
      const list = asked.spec.containers.some(({ name }) => name === container) ? 'containers' : 'initContainers';
      const valueFrom = { secretKeyRef: { name: asked.name, key: 'password' } };
      return {
        says: `${listed(open.map(({ name }) => name))} of container ${container} ${open.length === 1 ? 'stands' : 'stand'} in the manifest in plain text`,
        ways:
          open.length > 1
            ? [edited(asked, 'take them from a Secret')]
            : [
                inTemplate(asked, `put it into a Secret ${asked.name} first, and take it from there`, {
                  [list]: [{ name: container, env: [{ name: first!.name, value: null, valueFrom }] }],
                }),
              ],
      };
    }
    return null;
  },
});

/** Variables by which images leave the door open. */
const OPEN: readonly (readonly [RegExp, RegExp])[] = [
  [/^POSTGRES_HOST_AUTH_METHOD$/, /^trust$/],
  [
    /^(MYSQL_|MARIADB_)?ALLOW_(EMPTY|ANONYMOUS)_(ROOT_)?(PASSWORD|LOGIN)$|^(MYSQL|MARIADB)_ALLOW_EMPTY_(ROOT_)?PASSWORD$/,
    /^(yes|true|1)$/i,
  ],
  [/^(ALLOW_NONE_AUTHENTICATION|DISABLE_SECURITY_PLUGIN)$/, /^(yes|true)$/],
  [/^xpack\.security\.enabled$/, /^false$/],
];

/** Whether NetworkPolicies are for its pods, and each of their rules names who may come in. */
function isFenced({ world, namespace, set }: Asked): boolean {
  const policies = (world.observed.beside ?? []).filter(
    ({ kind, metadata, spec }) =>
      kind === 'NetworkPolicy' &&
      metadata.namespace === namespace &&
      spec?.policyTypes?.includes('Ingress') &&
      labelSelectorMatcher(spec.podSelector ?? {}).matches(set.spec.template.metadata?.labels),
  );
  const rules: readonly { from?: readonly object[] }[] = policies.flatMap(({ spec }) => spec.ingress ?? []);
  return policies.length > 0 && rules.every(({ from = [] }) => from.length > 0);
}

export const openToAll = check({
  id: 'open-to-all',
  severity: 'risk',
  summary: 'Authentication is off and no NetworkPolicy restricts access',
  rule: {
    text: 'Any pod of the cluster can connect to any other that no NetworkPolicy is for.',
    source: 'spec.template.spec.containers[].env, NetworkPolicy',
  },
  finds(asked) {
    const open = asked.main.env?.find(({ name, value = '' }) =>
      OPEN.some(([key, to]) => key.test(name) && to.test(value)),
    );
    if (open === undefined || isFenced(asked)) return null;
    return {
      says: `${open.name}=${open.value} lets everybody in the cluster read and write its data`,
      ways: [edited(asked, 'ask for a password')],
    };
  },
});

/** Official images whose start script makes the database, by what is run and told. */
const START_SCRIPTS: Readonly<Record<string, readonly [program: RegExp, variables: RegExp]>> = {
  mongo: [/^mongod$/, /^MONGO_INITDB_/],
  postgres: [/^postgres$/, /^POSTGRES_(PASSWORD|USER|DB|INITDB_|HOST_AUTH)/],
  mysql: [/^mysqld$/, /^MYSQL_(ROOT_|USER|PASSWORD|DATABASE|ALLOW_|RANDOM_)/],
  mariadb: [/^(mysqld|mariadbd)$/, /^(MYSQL|MARIADB)_(ROOT_|USER|PASSWORD|DATABASE|ALLOW_|RANDOM_)/],
};

/** `command` takes the place of the script that heeds these variables; `args` would not. */
export const startScriptSkipped = check({
  id: 'start-script-skipped',
  severity: 'warning',
  summary: '`command` replaces the entrypoint that creates the user and password',
  rule: {
    text: 'command replaces the entrypoint of an image. That of a database makes its first user and database, and has passwords asked for; args are handed to it.',
    source: 'hub.docker.com/_/mongo, environment variables',
  },
  finds(asked) {
    const { name, image, command = [], args = [], env = [] } = asked.main;
    const [program, variables] = START_SCRIPTS[imageName(image).name] ?? [];
    if (program === undefined || !program.test(command[0]?.split('/').at(-1) ?? '')) return null;
    const idle = env.flatMap((variable) => (variables!.test(variable.name) ? [variable.name] : []));
    if (idle.length === 0) return null;
    return {
      says: `container ${name} runs ${command[0]} in place of the start script of its image: ${listed(idle)} ${idle.length === 1 ? 'does' : 'do'} nothing, and no user or password is made`,
      ways: [
        inTemplate(asked, 'hand the same to the script', {
          containers: [{ name, command: null, args: [...command, ...args] }],
        }),
      ],
    };
  },
});

export const configFixed = check({
  id: 'config-fixed',
  severity: 'note',
  summary: 'A configuration file is mounted with subPath and does not follow its ConfigMap',
  rule: {
    text: 'A file that is mounted by subPath stays as it was when the container started; other mounts follow their ConfigMap.',
    source: 'kubernetes.io/docs/concepts/configuration/configmap, mounted ConfigMaps',
  },
  finds({ main, spec, set, world }) {
    // Charts restart the members when the file changes, by a checksum in the template.
    const rolls = Object.keys(set.spec.template.metadata?.annotations ?? {}).some((key) => /checksum|hash/i.test(key));
    if (rolls || configUnread.applies(set, world) !== null) return null;
    const maps = new Set(
      (spec.volumes ?? []).filter(({ configMap }) => configMap !== undefined).map(({ name }) => name),
    );
    const fixed = main.volumeMounts?.find(
      ({ name, subPath = '', mountPath }) =>
        maps.has(name) && subPath !== '' && /\.(conf|cnf|ya?ml|ini|properties|config)$/.test(mountPath),
    );
    if (fixed === undefined) return null;
    return `a change of ${fixed.mountPath} reaches a member only when it starts anew: they may run with different settings`;
  },
});

const UNSAFE =
  /(?<![a-z])(fsync[ =:'"]+(off|false)|forceSync=no|unsafe[-_]no[-_]fsync(?!=false)|unclean[._]leader[._]election[._]enable *= *true)\b/i;

export const durabilityOff = check({
  id: 'durability-off',
  severity: 'risk',
  summary: 'A setting allows acknowledged writes to be lost',
  rule: {
    text: 'These settings buy speed or availability with writes that were acknowledged.',
    source: 'spec.template.spec.containers[].args, env, mounted ConfigMaps',
  },
  finds(asked) {
    const { database, main, set, world } = asked;
    const setting = database === null ? undefined : UNSAFE.exec(settingsOf(main, set, world))?.[0];
    if (setting === undefined) return null;
    return {
      says: `with ${setting} ${database?.name} may lose acknowledged writes when a node fails`,
      ways: [edited(asked, 'leave the setting out')],
    };
  },
});
