// A pod template can have passwords and tokens in plain text. A restore in place keeps the present ones.
import { deepEqual } from '../../../../base/json.ts';
import type { Container, StatefulSet } from '../../../base/observed.ts';
import { withPod } from '../isolation.ts';

type Variable = NonNullable<Container['env']>[number];

const CREDENTIAL_NAME =
  /(PASSWORD|PASSWD|_PASS|_PWD|SECRET|(SECRET|ACCESS|API)_KEY(_ID)?|(?<!CLUSTER_|INITIAL_)TOKEN)$/i;
const URL_WITH_PASSWORD = /:\/\/[^\s:@/]*:[^\s@/$]+@/;
const PASSWORD_OPTION = /--(?:requirepass|masterauth|password|token)[= ]+["']?([^\s"'$-][^\s"']*)/g;

const isLiteralCredential = ({ name, value }: Variable): boolean =>
  !!value && ((CREDENTIAL_NAME.test(name) && !/ALLOW|RANDOM/.test(name)) || URL_WITH_PASSWORD.test(value));

const containersOf = ({ spec: { template } }: StatefulSet): readonly Container[] => [
  ...(template.spec.initContainers ?? []),
  ...template.spec.containers,
];

function withCredentialsOf(present: Container | undefined, saved: Container): Container {
  if (!saved.env?.some(isLiteralCredential)) return saved;
  const env = saved.env.flatMap((each) =>
    isLiteralCredential(each) ? (present?.env?.find(({ name }) => name === each.name) ?? []) : each,
  );
  if (env.length === saved.env.length) return { ...saved, env };
  // A variable that is gone may have moved to a Secret that the container reads whole.
  const { envFrom = [] } = saved;
  const added = present?.envFrom?.filter((each) => each.secretRef && !envFrom.some((own) => deepEqual(own, each)));
  return { ...saved, env, ...(added?.length && { envFrom: [...envFrom, ...added] }) };
}

/** A variable with a credential gets its present definition, and is left out if it has none. */
export function withPresentCredentials(saved: StatefulSet, present: StatefulSet): StatefulSet {
  const { spec } = saved.spec.template;
  const update = (each: Container): Container =>
    withCredentialsOf(
      containersOf(present).find(({ name }) => name === each.name),
      each,
    );
  const initContainers = spec.initContainers?.map(update);
  return withPod(saved, {
    ...spec,
    containers: spec.containers.map(update),
    ...(initContainers && { initContainers }),
  });
}

const passwordsInCommands = (set: StatefulSet): readonly string[] =>
  containersOf(set).flatMap(({ command = [], args = [] }) =>
    [...[...command, ...args].join(' ').matchAll(PASSWORD_OPTION)].map(([, password = '']) => password),
  );

export const hasOldPasswordInCommand = (saved: StatefulSet, present: StatefulSet): boolean =>
  passwordsInCommands(saved).some((each) => !passwordsInCommands(present).includes(each));
