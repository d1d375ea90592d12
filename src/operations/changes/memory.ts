// A change keeps a history of the leader's data (its identity and log position) to detect data loss. If the change
// fails, the ledger keeps that history for the next change.

import { STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { ACCEPT_DATA, DATA_POLICIES, OVERRIDE_ANNOTATION } from '../base/data-policy.ts';
import { setNameOf } from '../base/facts/owner.ts';
import type { KnownData } from '../base/member-facts.ts';
import { nullIfMissing, unlessForbidden } from '../base/reads.ts';
import { ledgerName } from '../base/recorded-loss.ts';
import { lastingUid } from '../base/set-identity.ts';
import { holdingsOf } from '../custody/custodian.ts';
import { readLedger, updateLedger } from '../custody/ledger.ts';
import {
  historyIn,
  LOSS_ADVICE,
  merged,
  recordsLoss,
  sharesLoss,
  withDelegated,
  withHistoryOf,
  withInherited,
} from '../custody/losses.ts';
import { accepts, flagFor } from '../custody/risks.ts';
import { readPolicyOf } from '../policy/reader.ts';
import { relatedSets } from '../workload/database.ts';
import { nameOf } from '../workload/objects.ts';
import { type Run, refuse } from './change.ts';
import { releaseFollowers } from './gate/data-copy.ts';
import { whyNotBack } from './gate/judge.ts';
import { look } from './gate/view.ts';
import { waitUntil } from './wait.ts';

type History = readonly KnownData[];
type Scope = Pick<Run, 'context' | 'options'>;

const ACCEPT_MS = 60_000;

/** The StatefulSet's lasting UID and the names of its volumes. Null if it does not exist. */
async function holdingsIn({ context, options: { namespace, name } }: Scope) {
  const workload = await context.client.get<KubeObject>({ ...STATEFUL_SETS, namespace }, name).catch(nullIfMissing);
  if (workload === null) return null;
  return { uid: lastingUid(workload) ?? '', ...(await holdingsOf(context, { namespace, workload })) };
}

const inSet = ({ context, options }: Scope, name: string): Scope => ({ context, options: { ...options, name } });

/** A leader's history is kept with its own StatefulSet, even if a change to its replicas has recorded it. */
const homeOf = ({ member }: KnownData): string => setNameOf(member);

async function historyOf(scope: Scope): Promise<History> {
  const { context, options } = scope;
  // A user who may not read ConfigMaps is refused later, with the missing permission.
  const ledger = await readLedger(context, options).catch(unlessForbidden);
  if (ledger?.isDamaged && !accepts(options, 'data-loss'))
    refuse(
      `ConfigMap ${ledgerName(options)} is damaged, so it is not known whether data was lost. To go on without it, pass ${flagFor('data-loss')}`,
    );
  const holdings = ledger && ledger.history.length + ledger.losses.length > 0 ? await holdingsIn(scope) : null;
  return ledger && holdings ? historyIn(withInherited(ledger, holdings), holdings.volumes, holdings.uid) : [];
}

/** The history in the ledger. @throws OperationError if the ledger is damaged, unless the user accepts any loss in it */
export async function recall(scope: Scope): Promise<History> {
  const own = await historyOf(scope);
  const related = await relatedSets(scope.context, scope.options.namespace, scope.options.name);
  const others = await Promise.all(related.map((set) => historyOf(inSet(scope, nameOf(set)))));
  return others.reduce(merged, own);
}

/** Replaces the stored history of the leaders that this run has seen. */
async function store(run: Run, history: History, write = withHistoryOf): Promise<void> {
  const seen = run.journal.state.memory?.history ?? [];
  for (const name of new Set([run.options.name, ...[...seen, ...history].map(homeOf)])) {
    const scope = inSet(run, name);
    const holdings = (await holdingsIn(scope)) ?? { volumes: [], existing: [] };
    const own = history.filter((each) => homeOf(each) === name);
    await updateLedger(run.context, scope.options, (ledger) =>
      write(withInherited(ledger, holdings), holdings.volumes, own),
    );
  }
}

/** Saves the history of an unfinished change. Call it before the journal is deleted. */
export async function saveMemory(run: Run): Promise<void> {
  const { context, options, journal } = run;
  const { history = [] } = journal.state.memory ?? {};
  if (history.length > 0 && !options.dryRun) {
    const policy = await readPolicyOf(context.client, options.namespace, options.name).catch(unlessForbidden);
    await store(run, history, sharesLoss(policy?.status?.history ?? [], history) ? withDelegated : withHistoryOf);
  }
}

/** Like `saveMemory`, and warns of a loss. */
export async function keepMemory(run: Run): Promise<void> {
  await saveMemory(run);
  if (recordsLoss(run.journal.state.memory?.history)) run.context.harm('lost-data', LOSS_ADVICE);
}

/** Saves the history if it shows a loss of data, which new writes could hide from a later run. */
export async function keepLoss(run: Run): Promise<void> {
  if (recordsLoss(run.journal.state.memory?.history)) await keepMemory(run);
}

/** Ends the recorded losses, in the ledger and in a DataPolicy. The kept volumes do not regain their proof. */
export async function acceptLoss(run: Run): Promise<void> {
  const { context, options, journal } = run;
  const { namespace, name } = options;
  // Reading the members drops the history of a related StatefulSet that turns out to be another database.
  const view = await look(run);
  if (!options.dryRun) await store(run, []).then(() => releaseFollowers(run, view));
  journal.state = { ...journal.state, memory: { ...journal.state.memory, history: [] } };
  if (options.dryRun) return;
  const read = () => readPolicyOf(context.client, namespace, name).catch(unlessForbidden);
  const policy = await read();
  if (policy === null || !recordsLoss(policy.status?.history)) return;
  const metadata = { annotations: { [OVERRIDE_ANNOTATION]: ACCEPT_DATA } };
  await context.client.patch({ ...DATA_POLICIES, namespace }, policy.metadata.name ?? '', 'merge', { metadata });
  const whyPending = async (): Promise<string | null> =>
    recordsLoss((await read())?.status?.history) ? 'its controller has not seen the annotation' : null;
  await waitUntil(run, 'the DataPolicy has accepted the loss', whyPending, ACCEPT_MS);
}

/**
 * Replaces the history that was recorded while this member was the leader by `held`, which describes the older data that
 * the user chose. Call it once the member has those volumes. If it then starts without that data, that is a new loss.
 */
export async function expectOlderData(run: Run, name: string, held: History = []): Promise<void> {
  const { memory } = run.journal.state;
  const { uid: setUid = '' } = (await holdingsIn(run)) ?? {};
  const expected = held.map((each) => ({ ...each, setUid }));
  const others = (memory?.history ?? []).filter(({ member }) => member !== name);
  await run.journal.save({ memory: { ...memory, history: merged(others, expected) } });
  await store(run, others);
}

/** Deletes a saved history once all members are healthy and have the data that it describes. */
export async function dropMemory(run: Run): Promise<void> {
  const { snapshot } = await look(run);
  const { members } = snapshot.facts;
  if (snapshot.spec.allowDataLoss) return;
  if (members.length > 0 && members.every((each) => whyNotBack(each, snapshot) === null)) await store(run, []);
}
