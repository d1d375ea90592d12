// Decides where each Secret of a restored workload gets its values. A Secret that exists stays as it is. A missing one
// gets the backup's values. Without those, the database's passwords are generated, and nothing else is ever invented.
import type { KubeObject } from '../../../../schema/object.ts';
import { decoded, type SecretKey, type Sources } from '../../../accounts/sources.ts';
import { nameOf } from '../../../workload/objects.ts';
import { namesNeeded } from '../../../workload/references.ts';
import { outlineIn, withoutOutline } from '../../secret-outlines.ts';
import { loginsOf, type Restored, takesAnyPassword, textIn } from './accounts.ts';

export interface Situation extends Restored {
  /** The backup's Secrets and outlines that concern this workload. */
  readonly saved: readonly KubeObject[];
  /** The Secrets that the target has, and keeps. */
  readonly present: readonly KubeObject[];
  readonly configMaps: readonly KubeObject[];
  readonly replacesWorkload: boolean;
  newPassword(): string;
}

/** Keys of a Secret. There are none if the backup does not record them. */
export interface Keys {
  readonly name: string;
  readonly keys: readonly string[];
}

interface Provision {
  /** The Secrets as they are after the restore. */
  readonly secrets: readonly KubeObject[];
  readonly generated: readonly SecretKey[];
  /** What the workload cannot run without, and only the user has. */
  readonly required: readonly Keys[];
  /** What the source had, and the workload starts without. */
  readonly leftOut: readonly Keys[];
}

/** Stands for a value that the backup omits. No variable can have it. */
const UNKNOWN = '\0';
const unknownAt = (name: string, key: string): string => `${UNKNOWN}${name}/${key}`;

/** The keys of a Secret that the pods, or the DataPolicy's login, name and cannot do without. */
function namedKeys({ set, profile }: Restored, secret: string): readonly string[] {
  const keys: string[] = [];
  JSON.stringify(set.spec.template.spec, (field, value) => {
    const isOfSecret = (value?.secretName ?? value?.name) === secret && !value.optional;
    if (isOfSecret && field === 'secretKeyRef') keys.push(value.key);
    if (isOfSecret && field === 'secret') keys.push(...(value.items ?? []).map(({ key }: SecretKey) => key));
    return value;
  });
  const login = profile?.connection?.secret;
  if (login?.name === secret) keys.push(login.passwordKey ?? 'password', ...[login.usernameKey ?? []].flat());
  return keys;
}

/** Whether the pods take all of a Secret's keys, as variables or as files. */
function isUsedWhole({ set }: Restored, secret: string): boolean {
  const withoutNamed = JSON.stringify(set, (field, value) =>
    field === 'secretKeyRef' || (field === 'secret' && value?.items?.length > 0) ? undefined : value,
  );
  return namesNeeded(JSON.parse(withoutNamed), { optional: false }).secrets.has(secret);
}

/** Whether a command, a variable or a configuration file refers to the key, as `$KEY` or as the file `/KEY`. */
function isMentioned({ set, configMaps }: Situation, key: string): boolean {
  const text = JSON.stringify([set.spec.template.spec, configMaps.map(({ data }) => data)]);
  return new RegExp(String.raw`(\$[({]?|/)${key.replaceAll('.', '\\.')}(?![\w.-])`).test(text);
}

export const secretsNeeded = ({ set, profile }: Restored): readonly string[] => [
  ...new Set([...namesNeeded(set).secrets, ...[profile?.connection?.secret?.name ?? []].flat()]),
];

function stateOf(situation: Situation, name: string) {
  const saved = situation.saved.find((each) => nameOf(each) === name);
  const live = situation.present.find((each) => nameOf(each) === name);
  const named = namedKeys(situation, name);
  const savedData: Readonly<Record<string, string>> = saved?.data ?? {};
  // An existing Secret gets only those of the backup's keys that the backup's pod template cannot start without.
  const taken = Object.entries(savedData).filter(([key]) => live === undefined || named.includes(key));
  const data: Readonly<Record<string, string>> = { ...Object.fromEntries(taken), ...live?.data };
  // A key that the Secret of a running workload lacks was removed on purpose.
  const outlined = (saved && !(live && situation.replacesWorkload) && outlineIn(saved)?.keys) || [];
  const lacking = [...new Set([...named, ...outlined])].filter((key) => !(key in data));
  const isKnown = live !== undefined || saved?.data !== undefined || (saved !== undefined && !outlineIn(saved));
  return { name, object: live ?? saved, named, data, lacking, isKnown };
}

type State = ReturnType<typeof stateOf>;

function sourcesOf({ configMaps }: Situation, states: readonly State[]): Sources {
  const entriesOf = ({ name, data, lacking }: State) => ({
    ...Object.fromEntries(lacking.map((key) => [key, unknownAt(name, key)])),
    ...decoded({ apiVersion: 'v1', kind: 'Secret', metadata: {}, data }),
  });
  return new Map([
    ...configMaps.map((each) => [`ConfigMap/${nameOf(each)}`, each.data ?? {}] as const),
    ...states.map((each) => [`Secret/${each.name}`, entriesOf(each)] as const),
  ]);
}

export function provide(situation: Situation): Provision {
  const names = new Set([...situation.saved.map(nameOf), ...secretsNeeded(situation)]);
  const states = [...names].map((name) => stateOf(situation, name));
  const sources = sourcesOf(situation, states);
  const logins = loginsOf(situation, sources);
  const isUnknown = ({ secret }: (typeof logins)[number]): boolean => !!textIn(sources, secret)?.startsWith(UNKNOWN);
  const known = logins.filter((each) => !isUnknown(each)).reverse();
  const passwords = new Map(known.map(({ user, secret }) => [user, textIn(sources, secret)]));
  const secrets: KubeObject[] = [];
  const generated: SecretKey[] = [];
  const required: Keys[] = [];
  const leftOut: Keys[] = [];
  for (const { name, object, named, data, lacking, isKnown } of states) {
    const made: Record<string, string> = {};
    const own = logins.filter((each) => each.secret.name === name && isUnknown(each));
    for (const { user, secret } of takesAnyPassword(situation) ? own : []) {
      if (secret.key in made) continue;
      passwords.set(user, passwords.get(user) ?? situation.newPassword());
      made[secret.key] = Buffer.from(passwords.get(user)!).toString('base64');
      generated.push(secret);
    }
    const exists = isKnown || Object.keys(made).length > 0;
    const isWhole = isUsedWhole(situation, name);
    const isRequired = (key: string): boolean =>
      named.includes(key) ||
      logins.some(({ user }) => user === unknownAt(name, key)) ||
      (!isKnown && own.some(({ secret }) => secret.key === key)) ||
      (!isKnown && isWhole && (!exists || isMentioned(situation, key)));
    const open = lacking.filter((key) => !(key in made));
    const needed = open.filter(isRequired);
    const others = open.filter((key) => !isRequired(key));
    if (needed.length > 0 || (isWhole && !exists)) required.push({ name, keys: needed });
    if (others.length > 0 && (!isKnown || own.length > 0)) leftOut.push({ name, keys: others });
    const base = object ?? { apiVersion: 'v1', kind: 'Secret', metadata: { name } };
    if (exists) secrets.push({ ...withoutOutline(base), data: { ...data, ...made } });
  }
  return { secrets, generated, required, leftOut };
}
