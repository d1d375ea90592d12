// The driver of a profile that is plain data.
import type { DatabaseVerdict } from '../base/member-facts.ts';
import { type Reason, reason } from '../base/reason.ts';
import { shortened } from '../base/text.ts';
import { type Action, askAny, type Driver, type Peer, type Report, type Session } from '../databases/driver.ts';
import type { DataProfile, DeclaredAction, Extraction, FactName, Request } from '../databases/profile.ts';
import { extract } from './extract.ts';
import { filled, send, sendAction } from './request.ts';
import { MemberTimeout } from './transport.ts';

type Found = Partial<Record<FactName, string | null>>;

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

type AskCluster = (request: Request) => Promise<unknown>;

async function observeMember(member: Peer, { observe }: DataProfile, session: Session, askCluster: AskCluster) {
  // If the query for it fails, it is unknown rather than unreported.
  const found: Found = observe.some(({ facts }) => 'persistent' in facts) ? { persistent: null } : {};
  let silent: string | undefined;
  for (const query of observe) {
    try {
      const { facts, sendTo, ...request } = filled(query, { member: member.name });
      const answer = await (sendTo === 'any' ? askCluster(request) : send(request, member, session));
      for (const [name, extraction] of Object.entries(facts)) found[name as FactName] = extract(answer, extraction);
    } catch (error) {
      silent ??= (error as Error).message;
      // Each further query would time out as well.
      if (error instanceof MemberTimeout) break;
    }
  }
  return [member.name, { ...reportOf(found), ...(silent === undefined ? {} : { silent }) }] as const;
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

export function driverOf(profile: DataProfile): Driver {
  if (profile.driver !== undefined) return profile.driver;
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
      const reports = session.members.map((member) => observeMember(member, profile, session, askCluster));
      return Object.fromEntries(await Promise.all(reports));
    },
    actions: Object.fromEntries(Object.entries(profile.actions ?? {}).map(([name, each]) => [name, actionOf(each)])),
  };
}
