import { commandLine } from '../../../base/facts/settings.ts';
import { soleCopiesOf, unless } from '../../../base/member-facts.ts';
import type { Container } from '../../../base/observed.ts';
import { type Action, askEach, type Report, type Session } from '../../driver.ts';
import { imageName } from '../../image-name.ts';
import type { DataProfile } from '../../profile.ts';
import { shell } from '../../shell/script.ts';
import { infoOf, modeIn } from '../info.ts';
import { DISCOVER, LOGIN } from '../login.ts';
import { SERVICE, serviceIn } from '../service.ts';
import OBSERVE from './observe.sh?raw' with { type: 'text' };
import {
  mastersOnlyOf,
  nextReset,
  quorumNotices,
  type Sentinel,
  sentinelOf,
  whyMasterDown,
  whyNotLeave,
  whyNotStop,
  whyUnhealthy,
} from './verdicts.ts';

const inSentinel = (...scripts: readonly string[]): readonly string[] =>
  shell(['is_sentinel=true', ...LOGIN, ...scripts]);
const RESET = `reply=$(cli SENTINEL RESET '*'); case $reply in '' | *[!0-9]*) echo "$reply" >&2; exit 1 ;; esac`;

async function survey(session: Session) {
  const found = new Map<string, Sentinel>();
  const others = await askEach(session.members, async (member) => {
    const text = await session.exec(member, inSentinel(SERVICE, OBSERVE));
    const info = infoOf(text);
    if (/^(standalone|cluster)$/.test(modeIn(info) ?? '')) return { profile: 'redis' };
    if (modeIn(info) !== 'sentinel') return { silent: 'no answer to INFO server' };
    found.set(member.name, sentinelOf(member, text));
    return { service: serviceIn(info) };
  });
  return { all: session.members.flatMap(({ name }) => found.get(name) ?? []), others };
}

const reportOf = (sentinel: Sentinel, all: readonly Sentinel[]): Report => ({
  id: sentinel.id,
  version: sentinel.version,
  voters: Math.max(0, ...sentinel.masters.map(({ peers }) => peers.length)) + 1,
  healthy: unless(whyUnhealthy(sentinel, all)),
  writes: { refusal: whyMasterDown(sentinel) },
  soleCopies: soleCopiesOf(mastersOnlyOf(sentinel, all).map((name) => `the configuration of master ${name}`)),
  mayStop: unless(whyNotStop(sentinel, all)),
  notices: quorumNotices(sentinel),
});

async function observe(session: Session): Promise<Record<string, Report>> {
  const { all, others } = await survey(session);
  const reports = session.members.map(({ name, leaving }) => {
    const sentinel = all.find((each) => each.name === name);
    const report = { ...others[name], ...(sentinel && reportOf(sentinel, all)) };
    return [name, { ...report, ...(leaving && { mayLeave: unless(whyNotLeave(name, all)) }) }];
  });
  return Object.fromEntries(reports);
}

/**
 * Makes the Sentinels forget a peer ID that is no longer in use. A Sentinel forgets peers only when it is reset. Each
 * call resets at most one Sentinel, so the action repeats until none lists `id`.
 */
const forget: Action = async (session, { id }) => {
  const { all, others } = await survey(session);
  if (all.some((each) => each.id === id)) return { done: true };
  const silent = session.members.find(({ name, leaving }) => !leaving && !all.some((each) => each.name === name));
  if (silent !== undefined) throw new Error(`${silent.name} does not respond: ${others[silent.name]?.silent}`);
  const next = nextReset(id, all);
  const member = session.members.find(({ name }) => name === next?.reset?.name);
  if (member !== undefined) await session.exec(member, inSentinel(RESET));
  return next === undefined ? { done: true } : { done: false, why: next.why };
};

/**
 * Makes the other Sentinels forget a restarted Sentinel's former ID. A Sentinel without a volume comes back with a new
 * ID, and would otherwise be counted twice.
 */
const afterStart: Action = async (session, task) => (task.id === undefined ? { done: true } : forget(session, task));

const RUNS_SENTINEL = /(redis|valkey)-(sentinel\s+["']?[/$]|server\s[^\n;]*--sentinel\b)/;

export const runsSentinel = (container: Container): boolean =>
  imageName(container.image).name.endsWith('-sentinel') ||
  RUNS_SENTINEL.test(commandLine(container)) ||
  container.ports?.map(({ containerPort }) => containerPort).join() === '26379';

/**
 * The profile for Sentinels that run in a separate StatefulSet. Sentinels that run as sidecars are handled by the
 * `redis` profile.
 */
export const redisSentinel: DataProfile = {
  name: 'redis-sentinel',
  images: ['redis-sentinel', 'valkey-sentinel', 'redis', 'valkey'],
  matches: runsSentinel,
  unit: 'epochs',
  votes: true,
  verdicts: true,
  reports: ['writes', 'soleCopies'],
  discover: DISCOVER,
  observe: [],
  driver: { observe, actions: { afterStart, afterLeave: forget } },
};
