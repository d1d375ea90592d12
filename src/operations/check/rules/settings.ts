import { labelSelectorMatcher } from '../../../schema/selectors.ts';
import { settingsOf, unreadEnvFrom, variableNames } from '../../base/facts/settings.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { DIAGNOSES } from '../../databases/day-two.ts';
import { DATABASES } from '../../databases/index.ts';
import { runsServerDirectly } from '../../databases/launch.ts';
import { editSet, patchContainer } from '../fixes.ts';
import { check } from '../rule.ts';
import { allContainers, neighbors, type Target } from '../target.ts';

const REFERENCE = /(?<!\$)\$\(([A-Za-z_][\w.-]*)\)/g;

export const envOrder = check({
  id: 'env-order',
  severity: 'warning',
  summary: 'A variable refers to one that is defined after it',
  rule: {
    text: 'A value can refer only to variables that are defined before it. Any other $(NAME) is left as literal text.',
    source: 'spec.template.spec.containers[].env[].value',
  },
  find(target) {
    const { set, world } = target;
    for (const container of allContainers(target)) {
      const env = container.env ?? [];
      for (const [index, { name: variable, value = '' }] of env.entries()) {
        const references = [...value.matchAll(REFERENCE)].map((match) => match[1]!);
        if (references.length === 0) continue;
        const earlier = variableNames({ ...container, env: env.slice(0, index) }, set, world);
        const reference = references.find(
          (name) => !earlier.includes(name) && env.slice(index + 1).some((later) => later.name === name),
        );
        if (reference === undefined) continue;
        return {
          says: reason(
            'VariableUsedBeforeDefinition',
            { container: container.name, variable, reference },
            (p) =>
              `${p.variable} in container ${p.container} refers to ${p.reference}, which is defined after it; it gets the literal text $(${p.reference})`,
          ),
          caveat: unreadEnvFrom(container, set, world),
          ways: [editSet(target, `move ${variable} below ${reference}`)],
        };
      }
    }
    return null;
  },
});

const SECRET_NAME = /(PASSWORD|PASSWD|SECRET_KEY|ACCESS_KEY|(?<!CLUSTER_|INITIAL_)TOKEN)$/i;
/**
 * Matches values that are not secrets, such as `$(OTHER_VARIABLE)`, a file path, `true`, an option list like
 * `jwt,ttl=10m`, or a `vault:` placeholder for a secret injector.
 */
const NOT_A_SECRET = /^(\$\(|\/|(yes|no|true|false|simple)?$|\w+,[\w-]+=|vault:)/i;

export const passwordWritten = check({
  id: 'password-written',
  severity: 'risk',
  summary: 'A password is in the manifest in plain text',
  rule: {
    text: 'Anyone who can read the StatefulSet or its manifest can read its variables. Access to a Secret is granted separately.',
    source: 'spec.template.spec.containers[].env[].valueFrom.secretKeyRef',
  },
  find(target) {
    for (const container of allContainers(target)) {
      const variables = (container.env ?? [])
        .filter(
          ({ name, value = '' }) => SECRET_NAME.test(name) && !/ALLOW|RANDOM/.test(name) && !NOT_A_SECRET.test(value),
        )
        .map(({ name }) => name);
      if (variables.length === 0) continue;
      return {
        says: reason(
          'PlainTextPassword',
          { container: container.name, variables },
          (p) => `container ${p.container} has ${listed(p.variables)} in plain text`,
        ),
        ways: [editSet(target, 'create a Secret with the same values, and then read them from it')],
      };
    }
    return null;
  },
});

/** Variables that disable authentication in all of Bitnami's database images. */
const ALLOW_ANONYMOUS = /^ALLOW_(EMPTY|ANONYMOUS)_(ROOT_)?(PASSWORD|LOGIN)=(yes|true|1)$/i;

/** Whether NetworkPolicies select the pods, and each of their ingress rules names its sources. */
function restrictsIngress(target: Target): boolean {
  const policies = neighbors(target, 'NetworkPolicy').filter(
    ({ spec }) =>
      spec?.policyTypes?.includes('Ingress') &&
      labelSelectorMatcher(spec.podSelector ?? {}).matches(target.set.spec.template.metadata?.labels),
  );
  const rules: readonly { from?: readonly object[] }[] = policies.flatMap(({ spec }) => spec.ingress ?? []);
  return policies.length > 0 && rules.every(({ from = [] }) => from.length > 0);
}

export const openToAll = check({
  id: 'open-to-all',
  severity: 'risk',
  summary: 'Authentication is off and no NetworkPolicy restricts access',
  rule: {
    text: 'Every pod in the cluster can connect to a pod that no NetworkPolicy selects.',
    source: 'spec.template.spec.containers[].env, NetworkPolicy',
  },
  find(target) {
    // Look for every database's no-authentication setting, whatever the image. This is safe because each variable name
    // is specific to one database.
    const patterns = [ALLOW_ANONYMOUS, ...DATABASES.flatMap(({ noAuthentication }) => noAuthentication ?? [])];
    const setting = target.main.env
      ?.map(({ name, value }) => `${name}=${value}`)
      .find((text) => patterns.some((pattern) => pattern.test(text)));
    if (setting === undefined || restrictsIngress(target)) return null;
    return {
      says: reason(
        'AuthenticationDisabled',
        { setting },
        (p) => `${p.setting} allows connections without a password, and no NetworkPolicy restricts who can connect`,
      ),
      ways: [editSet(target, 'require a password')],
    };
  },
});

export const startScriptSkipped = check({
  id: 'start-script-skipped',
  severity: 'warning',
  summary: '`command` replaces the entrypoint that creates the user and password',
  rule: {
    text: "`command` replaces the image's entrypoint, which creates the first user and database and enables password authentication. `args` are passed to the entrypoint instead.",
    source: 'hub.docker.com/_/mongo, environment variables',
  },
  overriddenBy: ['operator'],
  find(target) {
    const { database, main, image, spec } = target;
    const { command = [], args = [], env = [] } = main;
    if (database === null || !runsServerDirectly(database, main)) return null;
    const variables = env.map(({ name }) => name).filter((name) => image?.entrypoint?.variables.test(name));
    if (variables.length === 0) return null;
    const initializer = spec.initContainers?.find((container) => container.image === main.image);
    return {
      says: reason(
        'EntrypointReplaced',
        { container: main.name, command: command[0], variables },
        (p) =>
          `container ${p.container} runs ${p.command} instead of the image's entrypoint; the server ignores ${listed(p.variables)}, and no user or password is created`,
      ),
      caveat: initializer && { kind: 'Script', name: initializer.name },
      ways: [
        patchContainer(target, main, 'pass the command to the entrypoint as args', {
          command: null,
          args: [...command, ...args],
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
    text: 'A file that is mounted with subPath does not change while the container runs. Other mounts follow their ConfigMap.',
    source: 'kubernetes.io/docs/concepts/configuration/configmap, mounted ConfigMaps',
  },
  find(target) {
    const { main, spec, set } = target;
    // Skip the check if the pod template has a checksum annotation. Charts add such an annotation so that a changed
    // configuration file restarts the pods.
    const rolls = Object.keys(set.spec.template.metadata?.annotations ?? {}).some((key) => /checksum|hash/i.test(key));
    if (rolls || DIAGNOSES.some((each) => each.ignoresConfig?.(target))) return null;
    const configMaps = new Set(
      (spec.volumes ?? []).filter(({ configMap }) => configMap !== undefined).map(({ name }) => name),
    );
    const path = main.volumeMounts?.find(
      ({ name, subPath, mountPath }) =>
        configMaps.has(name) && subPath && /\.(conf|cnf|ya?ml|ini|properties|config)$/.test(mountPath),
    )?.mountPath;
    if (path === undefined) return null;
    return {
      says: reason(
        'ConfigMountedWithSubPath',
        { path },
        (p) =>
          `${p.path} is mounted with subPath, so a change reaches each pod only when it restarts; replicas may run with different settings`,
      ),
    };
  },
});

export const durabilityOff = check({
  id: 'durability-off',
  severity: 'risk',
  summary: 'A setting allows acknowledged writes to be lost',
  rule: {
    text: 'These settings trade the durability of acknowledged writes for speed or availability.',
    source: 'spec.template.spec.containers[].args, env, mounted ConfigMaps',
  },
  find(target) {
    const { database, main, set, world } = target;
    const setting = database?.unsafeSettings?.exec(settingsOf(main, set, world))?.[0];
    if (setting === undefined) return null;
    return {
      says: reason(
        'UnsafeDurabilitySetting',
        { database: database?.name, setting },
        (p) => `with ${p.setting}, ${p.database} can lose acknowledged writes when a node fails`,
      ),
      ways: [editSet(target, 'remove the setting')],
    };
  },
});
