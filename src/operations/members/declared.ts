// Implements the driver interface for a declarative profile, such as a DataProfile object, which has no code of its
// own.

import type { DatabaseVerdict } from '../base/member-facts.ts';
import { type Reason, reason } from '../base/reason.ts';
import { shortened } from '../base/text.ts';
import {
  type Action,
  askAny,
  type Driver,
  isHostOf,
  type Peer,
  type Report,
  type Responses,
  type Session,
} from '../databases/driver.ts';
import type { DataProfile, DeclaredAction, Extraction, FactName, Request } from '../databases/profile.ts';
import { extract } from './extract.ts';
import { filled, send, sendAction } from './request.ts';
import { MemberTimeout } from './transport.ts';

type Found = Partial<Record<FactName, string | null>>;

export const declares = ({ observe }: DataProfile, name: FactName): boolean =>
  observe.some(({ facts }) => name in facts);

const numberOf = (text: string | null | undefined): number | null =>
  text === null || text === undefined || !/^\d+(\.\d+)?$/.test(text) ? null : Number(text);

const booleanOf = (text: string | null | undefined): boolean | null =>
  text === 'true' || text === 'false' ? text === 'true' : null;

const quoted = (text: string): Reason => reason('ReportedByDatabase', { text: shortened(text, 300) }, (p) => p.text);

function verdictsIn(found: Found): Readonly<Record<string, DatabaseVerdict>> {
  const verdicts = (['healthy', 'recovering', 'mayStop', 'mayLeave'] as const).flatMap((name) => {
    const downtimeOnly = name === 'mayStop' && found[name] === 'downtime';
    const [value, text] = [downtimeOnly ? false : booleanOf(found[name]), found[`${name}Reason`]];
    const verdict = { value, ...(text ? { why: quoted(text) } : {}), ...(downtimeOnly && { downtimeOnly }) };
    return value === null ? [] : [[name, verdict]];
  });
  return Object.fromEntries(verdicts);
}

function reportOf(found: Found): Report {
  const lag = numberOf(found.lag);
  return {
    role: found.role === 'leader' || found.role === 'follower' ? found.role : null,
    term: numberOf(found.term),
    received: numberOf(found.received),
    applied: numberOf(found.applied),
    version: found.version ?? null,
    format: found.format ?? null,
    voters: numberOf(found.voters),
    ...(found.id === undefined ? {} : { id: found.id }),
    ...(found.learner === 'true' && { learner: true }),
    ...(found.persistent !== undefined && { persistent: booleanOf(found.persistent) }),
    ...(typeof found.directory === 'string' && { directory: found.directory }),
    ...(typeof found.shard === 'string' && { shard: found.shard }),
    ...(typeof found.profile === 'string' && { profile: found.profile }),
    ...(lag !== null && { lag }),
    ...verdictsIn(found),
  };
}

interface Observed extends Responses {
  readonly found: Found;
  readonly silent: string | undefined;
}

/** The safety facts of a DataProfile. A fact whose value could not be extracted is left out, and so is unknown. */
function safetyOf({ found }: Observed, all: readonly Observed[], profile: DataProfile): Report {
  const { identity: id, source, writableReason } = found;
  const [position, needed, count] = [
    numberOf(found.received),
    numberOf(found.replicasNeeded),
    numberOf(found.soleCopies),
  ];
  const [receiving, writable] = [booleanOf(found.receiving), booleanOf(found.writable)];
  const applying = declares(profile, 'applying') ? booleanOf(found.applying) : receiving;
  const upstream = source ? all.find((each) => isHostOf(source, each.peer) || each.found.id === source) : undefined;
  const hasLink = receiving !== null && applying !== null && (!receiving || source || !declares(profile, 'source'));
  const by = all
    .filter(
      (each) => each.found.role === 'follower' && (each.found.receiving === 'true' || !declares(profile, 'receiving')),
    )
    .map(({ peer }) => peer.name);
  return {
    ...(id && { identity: { id, ...(position !== null && { position }) } }),
    ...(hasLink && { link: { receiving, applying, ...(source && { source, upstream: upstream?.peer.name ?? null }) } }),
    ...(writable !== null && { writes: { refusal: writable ? null : quoted(writableReason || 'it gives no reason') } }),
    ...(needed !== null && { commit: { needed, by, setting: 'the configuration' } }),
    ...(count !== null && { soleCopies: { count, examples: [] } }),
  };
}

const unanswered = (facts: object, { message }: Error): Found =>
  Object.fromEntries(
    ['healthy', 'mayStop', 'mayLeave']
      .filter((name) => name in facts)
      .flatMap((name) => [
        [name, 'false'],
        [`${name}Reason`, `the query for the fact ${name} failed: ${message}`],
      ]),
  );

type AskCluster = (request: Request) => Promise<unknown>;

async function observeMember(
  peer: Peer,
  profile: DataProfile,
  session: Session,
  askCluster: AskCluster,
): Promise<Observed> {
  // For `persistent`, undefined means that the profile does not check persistence, and null means unknown. Start with
  // null, so that a failed query leaves the fact unknown.
  const found: Found = declares(profile, 'persistent') ? { persistent: null } : {};
  const answers: unknown[] = [];
  const objections: Found = {};
  let silent: string | undefined;
  for (const query of profile.observe) {
    if (query.leaderOnly === true && found.role !== 'leader') continue;
    try {
      const { facts, sendTo, ...request } = filled(query, { member: peer.name });
      const answer = await (sendTo === 'any' ? askCluster(request) : send(request, peer, session));
      for (const [name, extraction] of Object.entries(facts)) found[name as FactName] = extract(answer, extraction);
      answers.push(answer);
    } catch (error) {
      answers.push(error);
      if (Object.keys(query.facts).length > 0) silent ??= (error as Error).message;
      // Treat each verdict that the failed query should have supplied, such as `mayStop`, as false. Otherwise the
      // failure would look like "no objection", and would allow the member to be disrupted.
      const skipped = error instanceof MemberTimeout ? profile.observe.slice(profile.observe.indexOf(query)) : [query];
      for (const { facts } of skipped) Object.assign(objections, unanswered(facts, error as Error));
      // After a timeout, skip the member's remaining queries, which would time out as well.
      if (error instanceof MemberTimeout) break;
    }
  }
  const mayObject = profile.verdicts !== true && found.role != null;
  return { peer, answers, found: mayObject ? { ...objections, ...found } : found, silent };
}

function reportFrom(own: Observed, all: readonly Observed[], profile: DataProfile, { absent }: Session): Report {
  const { found, silent } = own;
  const answered = all.filter(({ answers: [first] }) => first != null && !(first instanceof Error));
  return {
    ...reportOf(found),
    ...safetyOf(own, all, profile),
    ...(silent !== undefined && { silent }),
    ...(answered.includes(own) && profile.derive?.(own, answered, [...all.map(({ peer }) => peer.name), ...absent])),
  };
}

function actionOf(declared: DeclaredAction): Action {
  return async (session, { member, id }) => {
    if (id === undefined && JSON.stringify(declared).includes('{id}'))
      throw new Error(`the ID of ${member} is unknown`);
    const { until, progress, remaining, blocked, sendTo, ...request } = filled(declared, {
      ...(member === '' ? {} : { member }),
      ...(id === undefined ? {} : { id }),
    });
    const isTarget = ({ name, leaving }: Peer): boolean => (sendTo === 'member' ? name === member : !leaving);
    const answer = await askAny(session.members.filter(isTarget), (to) => sendAction(request, to, session));
    const value = (extraction: Extraction | undefined): string | null =>
      extraction === undefined ? null : extract(answer, extraction);
    const [text, left] = [value(progress), numberOf(value(remaining))];
    return {
      done: until === undefined || value(until) === 'true',
      ...(value(blocked) === 'true' && { blocked: true }),
      ...(text ? { why: quoted(text) } : {}),
      ...(left !== null && { remaining: left }),
    };
  };
}

export function declaredDriver(profile: DataProfile): Driver {
  // Keep each member's latest answer, so that requeried members can be compared with the others.
  const latest = new Map<string, Observed>();
  return {
    async observe(session) {
      const asked = new Map<string, Promise<unknown>>();
      const askCluster: AskCluster = (request) => {
        const key = JSON.stringify(request);
        if (!asked.has(key))
          asked.set(
            key,
            askAny(session.members, (to) => send(request, to, session)),
          );
        return asked.get(key)!;
      };
      const observed = await Promise.all(
        session.members.map((each) => observeMember(each, profile, session, askCluster)),
      );
      for (const each of observed) latest.set(each.peer.name, each);
      const all = [...latest.values()];
      return Object.fromEntries(observed.map((each) => [each.peer.name, reportFrom(each, all, profile, session)]));
    },
    actions: Object.fromEntries(Object.entries(profile.actions ?? {}).map(([name, each]) => [name, actionOf(each)])),
  };
}
