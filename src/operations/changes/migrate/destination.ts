// Works out the objects that the migrated database gets from the new manifests.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import { DEPLOYMENTS, PERSISTENT_VOLUME_CLAIMS, STATEFUL_SETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Labels } from '../../../schema/selectors.ts';
import { keyText } from '../../accounts/sources.ts';
import { memberClaims } from '../../backup/restore/storage.ts';
import { failedTo } from '../../base/context.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import {
  FORMER_UIDS_ANNOTATION,
  isPlaceholder,
  LOGIN_ANNOTATION,
  RESTORE_ANNOTATION,
} from '../../base/set-identity.ts';
import { belongingsAmong, keyOfObject, liveBelongings } from '../../custody/migration/belongings.ts';
import { isClaimOfAny, parkedClaim, successorOf } from '../../custody/swap/bindings.ts';
import { claimsIn } from '../../custody/swap/rebind.ts';
import type { Part } from '../../custody/volume-sets/set.ts';
import type { DataProfile } from '../../databases/profile.ts';
import { namedClaimsOf } from '../../workload/claims.ts';
import { nameOf, typed } from '../../workload/objects.ts';
import { referenceTo } from '../../workload/workload.ts';
import { type Run, refuse } from '../change.ts';
import { checkNewClaims } from '../volumes/quota.ts';
import { type Login, loginsOf, rejectedBy, sourcesAmong, withPasswords } from './logins.ts';
import type { MigrationRun } from './options.ts';
import { adopted } from './ownership.ts';
import { normalized, pairedParts } from './pair.ts';
import { claimNameOf, type Source } from './source.ts';

export interface Destination {
  readonly parts: readonly Part[];
  readonly profile: DataProfile;
  /** What the workloads need, as far as the manifests have it. */
  readonly objects: readonly KubeObject[];
  /** What they need, and the namespace has already. */
  readonly existing: readonly KubeObject[];
  /** The primary's claim, under its final name. */
  readonly claim: PersistentVolumeClaim;
  readonly risks: readonly string[];
}

export const primaryOf = ({ parts }: Pick<Destination, 'parts'>): StatefulSet => typed(parts[0]!.workload);

async function otherWorkloads({ context, options: { namespace } }: Run, { parts }: Source): Promise<readonly string[]> {
  const lists = await Promise.all(
    [STATEFUL_SETS, DEPLOYMENTS].map((each) => context.client.list<KubeObject>({ ...each, namespace })),
  );
  const isOfSource = (each: KubeObject): boolean =>
    parts.some(({ workload }) => workload.metadata.uid === each.metadata.uid);
  return lists.flatMap(({ items }) => items).flatMap((each) => (isOfSource(each) ? [] : referenceTo(typed(each))));
}

export async function newParts(run: MigrationRun, source: Source): Promise<readonly Part[]> {
  const { namespace, manifests = [], to } = run.options;
  const parts = pairedParts(normalized(manifests, namespace), {
    profile: source.profile,
    to,
    others: await otherWorkloads(run, source),
  });
  const rendered = parts[0]!.workload.metadata.namespace;
  if (rendered !== namespace) refuse(`the manifests are for namespace ${rendered}. Render them for ${namespace}`);
  return parts;
}

async function claimFor(
  run: Run,
  source: Source,
  parts: readonly Part[],
  manifests: readonly KubeObject[],
): Promise<PersistentVolumeClaim> {
  const {
    context,
    options: { namespace },
  } = run;
  const set = primaryOf({ parts });
  const name = claimNameOf(set, parts[0]!.volume)!;
  const claims = (await claimsIn(context, namespace)).filter((each) => !isPlaceholder(each));
  const taken = claims.find(
    (each) => each.spec.volumeName && isClaimOfAny(parts, nameOf(each)) && !isClaimOfAny(source.parts, nameOf(each)),
  );
  if (taken !== undefined)
    refuse(`claim ${nameOf(taken)} already has a volume, which may hold data. Save what you need, and delete it`);
  const named = (each: KubeObject): each is PersistentVolumeClaim =>
    each.kind === 'PersistentVolumeClaim' && nameOf(each) === name;
  const [given, live] = [manifests.find(named), claims.find(named)];
  const wanted =
    memberClaims(set, set.spec.ordinals?.start ?? 0, {}).find(named) ??
    (given && ((await adopted(run, source.set, given)) as PersistentVolumeClaim)) ??
    (live && successorOf(live)) ??
    refuse(`neither the manifests nor the namespace have claim ${name}`);
  // The API server fills in the default class.
  const { spec } = await context.client
    .create<PersistentVolumeClaim>({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, parkedClaim(wanted, 'check-new'), {
      dryRun: true,
    })
    .catch(failedTo(context, `nothing was changed, because claim ${name} would be rejected`));
  const annotations = { ...wanted.metadata.annotations, [FORMER_UIDS_ANNOTATION]: source.claim.metadata.uid ?? '' };
  const claim = { ...wanted, metadata: { ...wanted.metadata, annotations }, spec };
  await checkNewClaims(run, [claim]);
  return claim;
}

/** `helm template` cannot look up a Secret, and generates values that an upgrade would keep. So the live ones stay. */
const withLiveData = (object: KubeObject, live: readonly KubeObject[]): KubeObject =>
  object.kind === 'Secret'
    ? { ...object, data: { ...object.data, ...live.find((each) => keyOfObject(each) === keyOfObject(object))?.data } }
    : object;

/** @throws OperationError if clients that follow the new manifests would be locked out */
async function checkAccounts({ context }: Run, source: Source, logins: readonly Login[]): Promise<void> {
  const isNew = ({ user, password }: Login): boolean =>
    !source.logins.some((each) => each.user === user && each.password === password);
  const [wrong] = await rejectedBy(context, source, logins.filter(isNew));
  if (wrong !== undefined)
    refuse(
      `the database does not accept the account ${wrong.user} with the password in ${wrong.secret ? keyText(wrong.secret) : 'the new manifests'}. A migration creates no account and changes no password, so use the present ones there`,
    );
}

function withAnnotations({ metadata, ...object }: KubeObject, annotations: Labels): KubeObject {
  return { ...object, metadata: { ...metadata, annotations: { ...metadata.annotations, ...annotations } } };
}

export async function planDestination(
  run: MigrationRun,
  source: Source,
  paired: readonly Part[],
): Promise<Destination> {
  const { context, options } = run;
  const { namespace } = options;
  const manifests = normalized(options.manifests ?? [], namespace).filter(
    ({ metadata }) => metadata.namespace === namespace,
  );
  const [set, plain] = [primaryOf({ parts: paired }), { ...source.profile, connection: {} }];
  const live = await liveBelongings(context, namespace, paired);
  const rendered = belongingsAmong(manifests, paired);
  const loginsWith = (objects: readonly KubeObject[]) => loginsOf(set, plain, sourcesAmong([...live, ...objects]));
  // A Secret that was not updated after a change of password must not replace one that was.
  const present = source.logins.filter((each) => source.working.includes(each));
  const stale = await rejectedBy(
    context,
    source,
    loginsWith(rendered).filter(({ user }) => !present.some((each) => each.user === user)),
  );
  const kept = [...present, ...source.logins.filter(({ user }) => stale.some((each) => each.user === user))];
  const merged = rendered.map((each) =>
    each.kind === 'Secret' ? withLiveData(withPasswords(each, loginsWith(rendered), kept), live) : each,
  );
  const given = merged.map((each) => (each.kind === 'Secret' ? withPasswords(each, loginsWith(merged), kept) : each));
  const logins = loginsWith(given);
  await checkAccounts(run, source, logins);
  const replaced = logins.flatMap(({ secret, password }, at) =>
    secret && password !== loginsWith(rendered)[at]?.password ? keyText(secret) : [],
  );
  const hidden = logins.find(({ isHidden }) => isHidden)?.secret;
  const marks = {
    [RESTORE_ANNOTATION]: run.journal.state.token,
    ...(hidden && { [LOGIN_ANNOTATION]: `${hidden.name}/${hidden.key}` }),
  };
  const parts: Part[] = [];
  for (const part of paired)
    parts.push({ ...part, workload: typed(withAnnotations(await adopted(run, source.set, part.workload), marks)) });
  const claim = await claimFor(run, source, parts, manifests);
  const claims = (await claimsIn(context, namespace)).map(nameOf);
  const otherClaims = namedClaimsOf(
    set,
    manifests.filter((each): each is PersistentVolumeClaim => each.kind === 'PersistentVolumeClaim'),
  ).filter((each) => ![nameOf(claim), ...claims].includes(nameOf(each)));
  const objects: KubeObject[] = [];
  for (const each of [...given, ...otherClaims]) objects.push(await adopted(run, source.set, each));
  return {
    ...{ parts, claim, objects },
    profile: { ...plain, connection: hidden ? { secret: { name: hidden.name, passwordKey: hidden.key } } : {} },
    existing: live.filter((each) => !objects.map(keyOfObject).includes(keyOfObject(each))),
    risks: [...new Set(replaced)].map(
      (key) =>
        `${key} gets the present password instead of the rendered one. Unless the chart looks that Secret up, which it cannot under Argo CD, put the password into your values before you apply them`,
    ),
  };
}
