// A restore can have several versions of a Secret: the backup's, those in its log, and the namespace's. Only the restored
// database can tell which of their passwords it has.

import { PODS, SECRETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { StatusError } from '../../../schema/status.ts';
import type { Report } from '../../accounts/reports.ts';
import { decoded, keyText } from '../../accounts/sources.ts';
import { type Context, failedTo } from '../../base/context.ts';
import { DATA_POLICIES, OVERRIDE_ANNOTATION, policyFor } from '../../base/data-policy.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { isMarked } from '../../custody/created.ts';
import { deleteObject } from '../../custody/effects.ts';
import { underLock } from '../../custody/permits.ts';
import { objectsOf, setsIn } from '../../custody/swap/volume-set.ts';
import { refusalReason } from '../../policy/refusal.ts';
import { type StoredAccount, storedAccounts, tryPasswords } from '../../workload/passwords.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { until, untilPod } from '../../workload/pods/wait.ts';
import { FIELD_MANAGER, keepPrevious, previousName } from './existing.ts';
import type { DatabaseRun } from './run.ts';
import type { Target } from './target.ts';

const START_MS = 15 * 60_000;
/** How long a running member may take to answer a login. It may never become Ready while its Secret is wrong. */
const LOGIN_MS = 2 * 60_000;

const passwordIn = (secret: KubeObject, key: string): string => (decoded(secret)[key] ?? '').replace(/\n+$/, '');

/** The namespace's version of a Secret, if this restore has replaced it. */
async function previousOf({ context, target, journal }: DatabaseRun, saved: KubeObject): Promise<KubeObject | null> {
  const { namespace } = target;
  const { swap, token } = journal.state;
  if (swap === undefined)
    return context.client.get<KubeObject>({ ...SECRETS, namespace }, previousName(token, saved)).catch(nullIfMissing);
  const kept = (await setsIn(context, namespace)).find(({ id }) => id === swap.kept);
  const objects = kept === undefined ? [] : await objectsOf(context, kept);
  return objects.find(({ kind, metadata }) => kind === 'Secret' && metadata.name === saved.metadata.name) ?? null;
}

async function untilAnswered(run: DatabaseRun, member: string, account: StoredAccount, other: string) {
  const { context, target, patienceMs } = run;
  const { namespace } = target;
  await untilPod(context, {
    namespace,
    name: member,
    withinMs: START_MS,
    patienceMs,
    holds: ({ metadata, status }) => !metadata.deletionTimestamp && status.phase === 'Running',
  });
  let accepts: Report['accepts'] | undefined;
  const answers = async (): Promise<boolean> => {
    accepts = await tryPasswords(context, target, account, other);
    return true;
  };
  // Without an answer the Secret stays as it is. The following steps report a member that rejects it.
  await until(context, `${member} answers a login`, answers, LOGIN_MS).catch(() => context.signal.throwIfAborted());
  return accepts;
}

/** Copies a password from `version` to the live Secret, with the other keys that contain it, such as URLs. */
async function takePassword(run: DatabaseRun, name: string, version: KubeObject, key: string): Promise<void> {
  const { context, target } = run;
  const secrets = { ...SECRETS, namespace: target.namespace };
  const forms = [passwordIn(version, key), encodeURIComponent(passwordIn(version, key))];
  const holders = Object.entries(decoded(version)).filter(([, text]) => forms.some((form) => text.includes(form)));
  const data = Object.fromEntries(holders.map(([each]) => [each, version.data[each]]));
  await context.client
    .patch(secrets, name, 'merge', { data }, undefined, { fieldManager: FIELD_MANAGER })
    .catch(failedTo(context, `Secret ${name} could not be given the password that the restored database accepts`));
}

/** A DataPolicy holds a member that it cannot log in to. This one is the only member, and stops gracefully. */
async function overridingPolicy(
  { client }: Context,
  { namespace, set }: Target,
  member: string,
  work: () => Promise<unknown>,
): Promise<void> {
  const policies = { ...DATA_POLICIES, namespace };
  const { items } = await client.list<KubeObject>(policies);
  const name = policyFor(namespace, set.metadata.name ?? '', items)?.metadata.name ?? '';
  const annotate = (value: string | null) =>
    client.patch(policies, name, 'merge', { metadata: { annotations: { [OVERRIDE_ANNOTATION]: value } } });
  await annotate(member);
  await work().finally(() => annotate(null));
}

/** Restarts a member, so that its variables and probes get the corrected password. */
async function restart({ context, target }: DatabaseRun, member: string): Promise<void> {
  const { namespace, storage } = target;
  if (storage.loadsInMember)
    return context.warn(
      `${member} still has the other password in its variables, because a restart would lose its data`,
    );
  const pods = { ...PODS, namespace };
  const pod = await context.client.get(pods, member);
  const { uid } = pod.metadata;
  const remove = () => deleteObject(context, pods, pod, underLock(context));
  await remove().catch((error: unknown) => {
    if (!(error instanceof StatusError) || !refusalReason(error)) throw error;
    return overridingPolicy(context, target, member, remove);
  });
  await until(context, `${member} has stopped`, async () =>
    (await podsIn(context, namespace)).every(({ metadata }) => metadata.uid !== uid),
  );
}

/**
 * Returns `saved` with each password that the backup or its log has for this key, the latest first. Only the password is
 * taken from them, because a copy's Secret may have another name, and other addresses in its URLs.
 */
function loggedVersions({ secretVersions = [] }: DatabaseRun, saved: KubeObject, key: string): readonly KubeObject[] {
  const own = passwordIn(saved, key);
  const original = secretVersions.find((each) => passwordIn(each, key) === own)?.metadata.name;
  const versions = secretVersions.filter(({ metadata }) => metadata.name === original).reverse();
  return [...new Set(versions.map((each) => passwordIn(each, key)))].map((password) => {
    const inUrl = (text: string): string => `:${encodeURIComponent(text)}@`;
    const changed = Object.entries(decoded(saved)).flatMap(([name, text]) => {
      const next = name === key ? text.replace(own, () => password) : text.replaceAll(inUrl(own), inUrl(password));
      return next === text ? [] : [[name, Buffer.from(next).toString('base64')]];
    });
    return { ...saved, data: { ...saved.data, ...Object.fromEntries(changed) } };
  });
}

/**
 * Corrects each password that the restored database rejects, if it accepts the one in another version of the Secret.
 * @param currentMember finds the pod that runs on the restored data
 */
export async function matchPasswords(run: DatabaseRun, currentMember: () => Promise<string>): Promise<void> {
  const { context, target, journal, pieces } = run;
  const secrets = target.objects.filter(({ kind }) => kind === 'Secret');
  const isCopy = target.test || target.replacesNothing;
  if ((isCopy && pieces.length === 0) || secrets.length === 0) return;
  for (const account of await storedAccounts(context, target)) {
    const { name, key } = account.secret;
    const saved = secrets.find(({ metadata }) => metadata.name === name);
    if (saved === undefined) continue;
    const live = () => context.client.get<KubeObject>({ ...SECRETS, namespace: target.namespace }, name);
    if (isCopy && !isMarked(await live(), journal.state.token)) continue;
    const previous = isCopy ? null : await previousOf(run, saved);
    const tried = new Set([account.password]);
    for (const other of [saved, previous ?? [], loggedVersions(run, saved, key)].flat()) {
      const password = passwordIn(other, key);
      if (!/^.+$/.test(password) || tried.has(password)) continue;
      tried.add(password);
      const member = await currentMember();
      const accepts = await untilAnswered(run, member, account, password);
      if (accepts === 'neither') continue;
      if (accepts !== 'new') break;
      if (previous === null && !isCopy && !run.swaps) {
        const replaced = { target: { ...SECRETS, namespace: target.namespace }, object: other };
        await keepPrevious(context, target, journal.state.token, replaced, await live());
      }
      await takePassword(run, name, other, key);
      const which = other === previous ? 'its value from before the restore' : "the backup's value";
      context.warn(`${keyText(account.secret)} has ${which}, because the restored database accepts only that password`);
      await restart(run, member);
      break;
    }
  }
}
