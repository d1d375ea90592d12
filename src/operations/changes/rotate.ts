import { nameSuffix, type Random } from '../../base/random.ts';
import { PODS } from '../../client/resources.ts';
import { ENGINES } from '../accounts/engines.ts';
import { accountsOf } from '../accounts/find.ts';
import { presentAccounts } from '../accounts/present.ts';
import { ACCEPTS } from '../accounts/reports.ts';
import { isSameKey, keyText, readSources } from '../accounts/sources.ts';
import { commandLine } from '../base/commands.ts';
import { type OperationContext, OperationError } from '../base/context.ts';
import { listed, namesOf } from '../base/text.ts';
import { noted } from '../base/warning.ts';
import { refuseUnlessAccepted } from '../custody/risks.ts';
import { annotationAdvice } from '../members/recognize.ts';
import { recognizeWorkload } from '../workload/advice.ts';
import { clusterAccess } from '../workload/cluster-access.ts';
import { deniedAmong, permissions } from '../workload/permissions.ts';
import {
  type ChangeOptions,
  type ChangeResult,
  inSequence,
  NO_WORK,
  type Run,
  refuse,
  type Step,
  type Work,
} from './change.ts';
import { changeMembers } from './change-members.ts';
import type { ChangeState } from './change-record.ts';
import { noteDetails } from './change-record.ts';
import { rereadIfUnhealthy } from './gate/patience.ts';
import type { View } from './gate/view.ts';
import { chooseAccount } from './passwords/accounts.ts';
import { withRestartAdvice } from './passwords/by-restart.ts';
import { checkNoOtherDatabase, consumersAmong, neighborsOf } from './passwords/clients.ts';
import { checkNoCopies } from './passwords/copies.ts';
import { hostsOf } from './passwords/hosts.ts';
import { monitorSetsOf } from './passwords/monitors.ts';
import { isObsolete } from './passwords/obsolete.ts';
import { notesOf, whyBadPassword, whySyncReverts } from './passwords/obstacles.ts';
import { planRepair, type Repair } from './passwords/overwritten.ts';
import { checkManifests, checkMembers, checkRepairable, refuseIf } from './passwords/preflight.ts';
import {
  allSetsOf,
  createRecord,
  deleteRecord,
  finishing,
  passwordIn,
  type Rotation,
  readRecord,
  readSecret,
  recordName,
  secretsOf,
  updateRecord,
} from './passwords/record.ts';
import { planClients } from './passwords/restart-clients.ts';
import { gateLogin, planRestarts } from './passwords/restarts.ts';
import { crashingIn, revive } from './passwords/revive.ts';
import { answeringServers, inSet, inspect, viewsOf } from './passwords/servers.ts';
import {
  addPassword,
  publish,
  replacePassword,
  revokeOld,
  revokeStored,
  untilDelivered,
  verify,
  writeSecret,
} from './passwords/steps.ts';
import { rewrittenUrls } from './passwords/urls.ts';

export interface RotateOptions extends ChangeOptions {
  /** The account. Default: the administrator. */
  readonly user?: string | undefined;
  /**
   * The new password. Default: the password of an unfinished rotation, or else a generated password. The old password
   * of an unfinished rotation reverses it.
   */
  readonly password?: string | undefined;
  /**
   * If true, the rotation pauses at the point where both passwords are valid. A run without this option finishes the
   * rotation.
   */
  readonly keepOld?: boolean | undefined;
  /** Whether the workloads that read the password are restarted. Default: true. */
  readonly restartClients?: boolean | undefined;
}

/**
 * Generates a password with about 130 bits of entropy. The password needs no quoting anywhere, and its ending satisfies
 * the usual complexity rules.
 */
const generate = (random: Random): string => `${nameSuffix(random, 28)}_Pw1`;

const waysOut = (run: Run, rotation: Rotation): string =>
  `To finish it: ${finishing(run, rotation)}. To reverse it, add --password-file with the value of the key old in Secret ${recordName(rotation.secret)}`;

const refuseAsUnfinished = (run: Run, record: Rotation): never =>
  refuse(`an earlier rotation is unfinished. ${waysOut(run, record)}`);

/**
 * Finds the account to rotate. Returns its Secret, and `fresh`: an unsaved Rotation with a newly generated password.
 */
async function identify(run: Run, { snapshot }: View, { name, user }: RotateOptions) {
  const { profile, facts, partners = [] } = snapshot;
  const recognized = profile === undefined ? await recognizeWorkload(run.context, facts.set) : undefined;
  if (recognized !== undefined) refuse(`sts/${name} has no profile; ${annotationAdvice(recognized)}`);
  if ([...ENGINES.values()].some(({ monitors }) => monitors && monitors.profile.name === profile?.name))
    refuse(
      `sts/${name} only monitors a database. Rotate the password of that database's StatefulSet, which includes it`,
    );
  if (profile === undefined || !ENGINES.has(profile.name))
    refuse(
      withRestartAdvice(
        `sts/${name} has ${profile ? `the profile ${profile.name}` : 'no profile'}, and rotate supports only ${listed([...ENGINES.keys()], ENGINES.size)}`,
        profile?.name,
      ),
    );
  const all = [facts, ...partners.map((each) => each.facts)];
  const sources = await readSources(
    run.context,
    run.options.namespace,
    all.map(({ set }) => set),
  );
  const found = await presentAccounts(
    all.flatMap(({ set }) => accountsOf(set, profile, sources)),
    profile.name,
    () => clusterAccess(run.context, facts.set, profile).session(),
  );
  const account = chooseAccount(found, user, profile.name);
  const secret = await readSecret(run, account.secret);
  const fresh = {
    ...{ ...account, profile: profile.name, sets: all.map((each) => each.name) },
    ...{ old: passwordIn(secret, account.secret), new: generate(run.context.random) },
    hosts: await hostsOf(run, all, account.secret),
    monitors: await monitorSetsOf(
      run,
      snapshot,
      all.map(({ set }) => set),
      account.secret,
    ),
  };
  return {
    fresh: { ...fresh, urls: Object.keys(rewrittenUrls(secret, fresh)) },
    secret,
    accounts: found.flatMap((each) => each.secret ?? []),
  };
}

/**
 * Checks that this run can continue the unfinished rotation in `record`. Returns whether that rotation may already have
 * changed the database or the user's Secret.
 * @throws OperationError if this run cannot continue the rotation
 */
async function resume(run: Run, record: Rotation, fresh: Rotation, password = record.new): Promise<boolean> {
  const stored = `Secret ${recordName(record.secret)}`;
  if (![record.old, record.new].includes(fresh.old))
    refuse(`${keyText(record.secret)} was changed during a rotation. Set it to one of the passwords in ${stored}`);
  if (password !== record.new && password !== record.old) refuseAsUnfinished(run, record);
  // Members that cannot be asked may have the new password.
  const servers = fresh.old === record.old ? await inspect(run, record).catch(() => null) : null;
  return record.isRecovery === true || !servers?.every(({ accepts }) => accepts === 'old');
}

/**
 * Returns the saved rotation as it applies to the database now, or null if a new one takes its place.
 * @throws OperationError if it is the rotation of another account
 */
async function reconcile(run: Run, saved: Rotation, fresh: Rotation, options: RotateOptions): Promise<Rotation | null> {
  if (saved.sets[0] !== options.name || saved.user !== fresh.user || !isSameKey(saved.secret, fresh.secret))
    refuseAsUnfinished(run, saved);
  const record = { ...saved, hosts: fresh.hosts, monitors: fresh.monitors };
  if (await isObsolete(run, record, fresh.old, options.password)) return null;
  // After a restore, the database may be back at the old password although the Secret has the new one.
  const servers = record.published && fresh.old === record.new ? await answeringServers(run, record) : [];
  const isSetBack = servers.some(({ isWritable, accepts }) => isWritable && accepts === 'old');
  return isSetBack ? { ...record, published: undefined } : record;
}

/** @throws OperationError unless every member still accepts both passwords */
async function checkBothWork(run: Run, rotation: Rotation): Promise<void> {
  const other = (await inspect(run, rotation)).find(({ accepts }) => accepts !== 'both');
  if (other !== undefined)
    refuse(`${other.name} ${ACCEPTS[other.accepts]}. To finish the rotation: ${finishing(run, rotation)}`);
}

/** Wraps a step so that, if the step fails, a warning tells the user which Secret holds the old and new passwords. */
const withAdvice = (step: Step, rotation: Rotation): Step => ({
  ...step,
  run: (run) =>
    step.run(run).catch((error: unknown) => {
      run.context.warn(
        'unfinished',
        `the rotation is unfinished, and Secret ${recordName(rotation.secret)} has both passwords. Keep it, because a member may have taken the new one. ${waysOut(run, rotation)}`,
      );
      throw error;
    }),
});

const stepOf = (
  rotation: Rotation,
  name: string,
  description: string,
  action: (run: Run, rotation: Rotation) => Promise<unknown>,
): Work => ({
  steps: [{ name, description, run: async (run) => void (await action(run, rotation)) }],
});

/** Checks that a rotation can begin. If the members reject the password in the Secret, returns a repair instead. */
async function checkOrRepair(
  run: Run,
  rotation: Rotation,
  fresh: Rotation,
  views: readonly View[],
  password: string | undefined,
): Promise<Repair | undefined> {
  try {
    return void (await checkMembers(run, rotation, views));
  } catch (error) {
    const repair = error instanceof OperationError ? await planRepair(run, fresh, password) : undefined;
    if (repair === undefined) throw error;
    await checkRepairable(run, repair.rotation);
    return repair;
  }
}

const delaysIn = ({ snapshot }: View): readonly string[] =>
  (snapshot.data?.members ?? [])
    .filter(({ link }) => link?.known && link.value.delayed)
    .map(({ name }) => `${name} is a delayed replica, so the rotation cannot finish before its delay has passed`);

async function plan(run: Run, view: View, options: RotateOptions, earlier: ChangeState | undefined): Promise<Work> {
  const { namespace, keepOld } = options;
  const exec = permissions({ ...PODS, namespace, subresource: 'exec' }, 'create');
  refuseIf(
    await deniedAmong(run.context, [...permissions(secretsOf(run), 'get', 'create', 'patch', 'delete'), ...exec]),
  );
  const { fresh, secret, accounts } = await identify(run, view, options);
  const engine = ENGINES.get(fresh.profile)!;
  if (keepOld && engine.overlap === 'none')
    refuse(`${fresh.profile} cannot keep the old password valid beside the new one`);
  if (options.password !== undefined)
    refuseIf(
      whyBadPassword(options.password, engine) ?? (fresh.monitors && engine.monitors?.whyBadPassword(options.password)),
    );

  const saved = await readRecord(run, fresh.secret);
  const record = saved && (await reconcile(run, saved, fresh, options));
  const password = options.password ?? saved?.new;
  const isInPlace =
    record === null && (password === undefined ? earlier?.replacement?.kind === 'password' : password === fresh.old);
  const hasBegun = record !== null && (await resume(run, record, fresh, password));
  const stored = `Secret ${recordName(fresh.secret)}`;
  const isCalledOff = record !== null && password === record.old;
  const reverses = isCalledOff && hasBegun;
  if (isCalledOff && !hasBegun)
    return stepOf(record, 'cancel', `delete ${stored}, whose new password no member has`, deleteRecord);
  const asked: Rotation = reverses
    ? { ...record, old: record.new, new: record.old, published: undefined, isRecovery: true }
    : (record ?? (isInPlace ? fresh : { ...fresh, new: password ?? fresh.new }));
  if (hasBegun) noteDetails(run, 'rotate', { login: gateLogin(record) });
  const sets = allSetsOf(asked);
  const read = hasBegun || sets.length > 1 ? await viewsOf(run, sets, { query: true }) : [view];
  const views: View[] = [];
  for (const each of read)
    views.push(hasBegun ? each : await inSet(run, each.snapshot.facts.name, () => rereadIfUnhealthy(run, each)));
  if (!hasBegun) await checkManifests(run, asked, secret, views);
  const repair = record === null ? await checkOrRepair(run, asked, fresh, views, password) : undefined;
  if (record !== null && !hasBegun) await checkMembers(run, asked, views);
  if (isInPlace && repair === undefined)
    return saved ? stepOf(saved, 'cancel', `delete ${stored}, whose passwords no member has`, deleteRecord) : NO_WORK;
  const rotation = repair?.rotation ?? asked;
  const neighbors = await neighborsOf(run, rotation);
  const consumers = consumersAmong(neighbors, rotation);
  if (!hasBegun) await checkNoOtherDatabase(run, rotation, consumers, view.snapshot.profiles ?? []);

  const published = fresh.old === rotation.new ? rotation.published : undefined;
  // A repair, or a rotation that has already revoked the old password, must never be held up.
  const isPastReturn = repair !== undefined || reverses || (hasBegun && engine.overlap === 'none');
  const guarded: Run = isPastReturn ? { ...run, context: { ...run.context, accepted: ['locked-accounts'] } } : run;
  const reverting = hasBegun ? undefined : whySyncReverts(secret);
  if (reverting !== undefined) refuseUnlessAccepted(guarded.context, 'locked-accounts', reverting);
  if (!keepOld) await checkNoCopies(guarded, rotation, secret, accounts, neighbors);
  if (keepOld && published) await checkBothWork(run, rotation);
  const validity = engine.overlap === 'until-restart' ? 'valid on each member until it restarts' : 'valid';
  const step = stepOf.bind(null, rotation);
  const key = keyText(rotation.secret);
  const change =
    engine.overlap === 'none'
      ? step(
          'replace-password',
          `change the password of ${rotation.user} in the database, then in ${key}`,
          replacePassword,
        )
      : inSequence(
          step(
            'add-password',
            `add the new password for ${rotation.user} in the database${rotation.monitors ? ' and in each Sentinel' : ''}, beside the old one`,
            addPassword,
          ),
          step('update-secret', `write the new password to ${key}`, publish),
        );
  const finish = inSequence(
    await planRestarts(run, { ...rotation, published }, views, hasBegun || repair !== undefined),
    step(
      'await-members',
      'wait until every member is healthy and has the new password in its container',
      untilDelivered,
    ),
    engine.overlap === 'until-revoked' ? step('revoke', 'revoke the old password', revokeOld) : NO_WORK,
    rotation.monitors
      ? step('revoke', 'revoke the old password wherever a configuration file has kept it', revokeStored)
      : NO_WORK,
    step(
      'verify',
      `verify that every member accepts the new password and rejects the old one, then delete ${stored}`,
      verify,
    ),
  );
  const crashing = rotation.isRecovery && !published ? namesOf(crashingIn(views)) : [];
  const work = inSequence(
    crashing.length > 0
      ? step('revive', `write the new password to ${key}, so that ${listed(crashing)} can start`, revive)
      : NO_WORK,
    published ? NO_WORK : change,
    planClients(guarded, { ...rotation, published }, consumers, options),
    keepOld
      ? {
          steps: [],
          risks: noted('next-step', [`the old password stays ${validity}. To finish: ${finishing(run, rotation)}`]),
        }
      : finish,
  );
  const begin = inSequence(
    repair?.interim === undefined
      ? NO_WORK
      : stepOf(
          { ...fresh, new: repair.interim },
          'repair-secret',
          `put the database's password back in ${key}`,
          writeSecret,
        ),
    record ? NO_WORK : step('save-passwords', `save both passwords in ${stored}`, saved ? updateRecord : createRecord),
    reverses ? step('reverse', `exchange the old and the new password in ${stored}`, updateRecord) : NO_WORK,
    {
      steps: [],
      risks: noted('fact', repair ? [`${key} does not have the database's password, and gets it back first`] : []),
    },
  );
  return inSequence(begin, {
    ...work,
    steps: work.steps.map((each) => withAdvice(each, rotation)),
    risks: [...work.risks, ...noted('next-step', notesOf(secret, rotation, engine)), ...noted('fact', delaysIn(view))],
  });
}

/** Changes an account's password in the database, then in its Secret, and restarts the members that need it. @throws OperationError */
export function rotate(options: RotateOptions, context: OperationContext): Promise<ChangeResult> {
  const { name, user, keepOld, restartClients } = options;
  return changeMembers(context, options, {
    details: { operation: 'rotate', login: undefined, focus: undefined },
    command: commandLine(`rotate sts/${name}`, options, {
      user,
      'keep-old': keepOld,
      'restart-clients': restartClients,
      'no-restart-clients': restartClients === false,
    }),
    // A given password may reverse a rotation that left a member down.
    isRepair: options.password !== undefined,
    plan: (run, view, earlier) => plan(run, view, options, earlier),
  });
}
