// Finds out how a replica can be filled from its leader, and how it will then reach that leader.

import { setNameOf } from '../../base/facts/owner.ts';
import type { Member as Replica } from '../../base/facts/set-facts.ts';
import type { MemberFacts } from '../../base/member-facts.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { listed, shortened } from '../../base/text.ts';
import { accepts, flagFor } from '../../custody/risks.ts';
import type { Seeder, Settings } from '../../databases/restart/seeder.ts';
import { containerFor } from '../../members/index.ts';
import { responds } from '../../members/verdicts.ts';
import { allMembers } from '../../policy/sets.ts';
import { leadersOf, type PolicySnapshot, reportOf } from '../../policy/snapshot.ts';
import { isWithin, type Survey, surveyOf } from '../../workload/survey.ts';
import { type Member, memberOf, rowsOf } from '../../workload/transfer/member.ts';
import { type Run, refuse } from '../change.ts';

export interface Source {
  readonly seeder: Seeder;
  readonly leader: Member;
  /** The leader's data format. */
  readonly format: string;
  readonly survey: Survey;
  /** Where the replica keeps each kind of file. */
  readonly locations: readonly { readonly name: string; readonly path: string }[];
  readonly link: Settings;
  /** Empty if the replica does not answer. */
  readonly own: Settings;
  readonly risks: readonly string[];
}

const setOf = ({ facts, partners = [] }: PolicySnapshot, pod: string): StatefulSet =>
  (partners.find((each) => each.facts.name === setNameOf(pod))?.facts ?? facts).set;

export const serverIn = ({ context }: Run, snapshot: PolicySnapshot, pod: string): Member =>
  memberOf(context, setOf(snapshot, pod), snapshot.profile!, pod);

/** The replicas whose settings are known to lead to the leader, because they are connected to it. `name` comes first. */
export function connectedTo(leader: string, name: string, reports: readonly MemberFacts[]): readonly string[] {
  return reports
    .filter(({ link }) => link?.known && link.value.receiving && link.value.upstream === leader)
    .map((each) => each.name)
    .toSorted((a, b) => Number(b === name) - Number(a === name));
}

const valueIn = (settings: Settings, wanted: RegExp): string | undefined =>
  settings.find(([name = '']) => wanted.test(name))?.[1];

function hostFor(seeder: Seeder, snapshot: PolicySnapshot, leader: string): string {
  const { env = [] } = containerFor(snapshot.facts.set, snapshot.profile) ?? {};
  const given = env.find(({ name, value }) => seeder.sourceVariable.test(name) && value && !value.includes('$('));
  return given?.value ?? `${leader}.${setOf(snapshot, leader).spec.serviceName}`;
}

/** @throws OperationError unless every directory of the replica is on one of the volumes that are replaced */
function locationsFor(snapshot: PolicySnapshot, name: string, survey: Survey, templates: readonly string[]) {
  const mounts = (containerFor(snapshot.facts.set, snapshot.profile)?.volumeMounts ?? []).toSorted(
    (a, b) => b.mountPath.length - a.mountPath.length,
  );
  return survey.data.map((place, index) => {
    const path = (index === 0 && reportOf(name, snapshot)?.directory) || place.path;
    const volume = mounts.find(({ mountPath }) => isWithin(path, mountPath.replace(/\/$/, '')))?.name ?? place.volume;
    if (!templates.includes(volume ?? ''))
      refuse(`${path} is not on ${listed(templates)}, so a copy of the leader's data would not reach ${name}`);
    return { name: place.name, path };
  });
}

/** @throws OperationError if a dump of the leader would not make a faithful replica */
export async function findSource(
  run: Run,
  snapshot: PolicySnapshot,
  seeder: Seeder,
  { name }: Replica,
  templates: readonly string[],
): Promise<Source> {
  const [leaderName = ''] = leadersOf(snapshot);
  const leader = serverIn(run, snapshot, leaderName);
  const failed =
    (what: string) =>
    ({ message }: Error): never => {
      run.context.signal.throwIfAborted();
      return refuse(`${what}: ${shortened(message.trim())}`);
    };
  const survey = await surveyOf(leader, seeder.survey, containerFor(leader.set!, snapshot.profile)!).catch(
    failed(`${leaderName} cannot seed a replica`),
  );
  const altered = survey.missing.find((each) => survey.altered.includes(each.name));
  if (altered !== undefined) refuse(`a dump of ${leaderName} would lack ${altered.name}: ${altered.reason}`);
  const read = async (pod: string): Promise<Settings> => {
    const text = serverIn(run, snapshot, pod).text(seeder.readSettings);
    const settings = rowsOf(await text.catch(failed(`the replication settings of ${pod} cannot be read`)));
    const obstacle = valueIn(settings, /^obstacle$/);
    return obstacle === undefined ? settings : refuse(`a dump cannot replace a replica like ${pod}: ${obstacle}`);
  };
  const report = reportOf(name, snapshot);
  const answers = report !== undefined && responds(report);
  const own = answers ? await read(name) : [];
  const [model] = connectedTo(leaderName, name, snapshot.data?.members ?? []);
  const offered = async (): Promise<Settings> => {
    const address = allMembers(snapshot).find((each) => each.name === leaderName)?.pod?.status.podIP ?? '';
    const text = leader.text(seeder.offerSettings(address, hostFor(seeder, snapshot, leaderName)));
    return rowsOf(
      await text.catch(failed(`no replica is connected to ${leaderName}, and no known account can log in`)),
    );
  };
  const link = model === undefined ? await offered() : model === name ? own : await read(model);
  const login = `${valueIn(link, /_User$/)} at ${valueIn(link, /_Host$/)}`;
  const isDelayed = report?.link?.known === true && report.link.value.delayed === true;
  if (isDelayed && !accepts(run.options, 'side-effects'))
    refuse(
      `${name} would lose its replication delay. To rebuild it and set that again, pass ${flagFor('side-effects')}`,
    );
  const risks = [
    model !== name && `${name} will replicate as ${login}${model === undefined ? '' : `, like ${model}`}`,
    !answers && `${name} does not answer, so it loses the settings that it had persisted on its volume`,
    isDelayed && `${name} loses its replication delay. Set it again afterwards`,
    `${name} gets the accounts of ${leaderName}, and loses any that only it has`,
    ...survey.missing.map((each) => `the dump does not have ${each.name}: ${each.reason}`),
  ].flatMap((risk) => risk || []);
  const format = reportOf(leaderName, snapshot)?.format ?? '';
  return {
    seeder,
    leader,
    format,
    survey,
    locations: locationsFor(snapshot, name, survey, templates),
    link,
    own,
    risks,
  };
}
