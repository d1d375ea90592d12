// Tries a database as a client: resolves each Service, connects, and logs in. The first failure ends a route.
import type { ProbeStep } from '../../base/triage.ts';
import type { World } from '../../base/world.ts';
import { type Address, connectResult, greet, knock, logIn, logInFrom, type Prober, type Verdict } from './attempts.ts';
import type { ClientPod, Login } from './logins.ts';
import { type MemberResults, notTried, type Result } from './member-probes.ts';
import { closedBy, deniedBy, type Route } from './routes.ts';

const MAX_LOGINS = 4;

interface ClientPlan {
  readonly routes: readonly Route[];
  readonly clients: readonly ClientPod[];
  /** The accounts of the server's variables. They are tried on the first route that can be tried. */
  readonly logins: readonly Login[];
  /** What stands for the login's result if it must not be tried. */
  excuse(login: Login, isClients: boolean): Verdict | undefined;
  hasExpired(login: Login): boolean;
  resolved: MemberResults['resolved'];
  /** Waits before a failed connection is repeated. */
  pause(): Promise<void>;
}

interface Path {
  readonly address: Address;
  /** The address of a member behind the route. */
  readonly direct: Address;
  readonly target: string;
}

/** Goes through the cluster IP, unless that would test something other than what clients meet. */
function pathOf(route: Route, { from }: Prober, world: World): Path | string {
  const { service, clusterIP, port, targetPort, backends, hasUnready } = route;
  const denial = backends.map((pod) => deniedBy(from.pod, pod, targetPort, world)).find(Boolean);
  // A pod can always reach itself.
  const member = backends.find((pod) => pod === from.pod) ?? (denial === undefined ? backends[0] : undefined);
  if (member === undefined) return `${denial} does not let ${from.name} connect`;
  const direct = { host: member.status.podIP ?? '', port: targetPort };
  return clusterIP === undefined || hasUnready || denial !== undefined
    ? { address: direct, direct, target: `${member.metadata.name} port ${targetPort} (behind Service ${service})` }
    : { address: { host: clusterIP, port }, direct, target: `Service ${service} port ${port}` };
}

/** A client that also names a host outside the set may be served there. */
const mayGoElsewhere = ({ fallbacks }: ClientPod): boolean => fallbacks.includes(undefined);

const worstOf = (steps: readonly ProbeStep[]): readonly ProbeStep[] =>
  [...steps.filter(({ affects }) => affects === 'all'), ...steps].slice(0, 1);

/** The connections that NetworkPolicies deny to real clients. A member cannot try those. */
function denials(route: Route, clients: readonly ClientPod[], world: World): readonly ProbeStep[] {
  const { service, port, targetPort, backends } = route;
  const failed = { step: 'connect', outcome: 'failed', target: `Service ${service} port ${port}` } as const;
  const denied = clients.flatMap((client): readonly ProbeStep[] => {
    const { pod } = client;
    const by = backends.map((backend) => deniedBy(pod, backend, targetPort, world));
    if (!by.every(Boolean)) return [];
    const affects = mayGoElsewhere(client) ? 'some' : 'all';
    return [{ ...failed, pod: pod.metadata.name ?? '', message: `${by[0]} denies the connection`, affects }];
  });
  if (denied.length > 0) return worstOf(denied);
  const closed = backends.map((backend) => closedBy(backend, targetPort, world));
  if (!closed.every(Boolean)) return [];
  const message = `${closed[0]} admits no client to port ${targetPort}`;
  return [{ ...failed, pod: backends[0]?.metadata.name ?? '', message, affects: 'some' }];
}

/** The failures of clients that name a port which the Service lacks. A headless Service leads to any port. */
const closedPorts = ({ service, clusterIP, ports }: Route, clients: readonly ClientPod[]): readonly ProbeStep[] =>
  clients
    .filter(({ port }) => clusterIP !== undefined && port !== undefined && !ports.includes(port))
    .map(({ pod: { metadata }, port }) => ({
      step: 'connect',
      outcome: 'failed',
      pod: metadata.name ?? '',
      target: `Service ${service} port ${port}`,
      message: `pod ${metadata.name} names that port, but the Service does not have it`,
      // The pod may have settings for several components, and not use all of them.
      affects: 'some',
    }));

/** The failure of a client that names a Service which does not exist. */
export const withoutService = (name: string, clients: readonly ClientPod[]): readonly ProbeStep[] =>
  worstOf(
    clients
      .filter(({ service }) => service === name)
      .map(({ pod: { metadata }, fallbacks }) => ({
        step: 'resolve',
        outcome: 'failed',
        pod: metadata.name ?? '',
        target: `Service ${name}`,
        message: `pod ${metadata.name} names it, but it does not exist`,
        affects: fallbacks.every((each) => each === name) ? 'all' : 'some',
      })),
  );

async function connect(prober: Prober, route: Route, path: Path, plan: ClientPlan): Promise<Result> {
  const once = async (address: Address): Promise<Result> => {
    const result = await knock(prober, address);
    const mayGreet = result.outcome === 'not-tried' && !prober.driver.needsHandshake;
    return mayGreet ? connectResult(await greet(prober, address)) : result;
  };
  const first = await once(path.address);
  if (first.outcome !== 'failed') return first;
  // The endpoints may have been changing.
  await plan.pause();
  const second = await once(path.address);
  const mayBeHairpin = path.address !== path.direct && route.backends.includes(prober.from.pod);
  if (second.outcome !== 'failed' || !mayBeHairpin || !/time|deadline|\(110\)/.test(second.message ?? ''))
    return second;
  return (await once(path.direct)).outcome === 'passed'
    ? notTried(
        `${prober.from.name} reaches itself, but not through the Service, as in clusters without hairpin traffic`,
      )
    : second;
}

function loginResult(verdict: Verdict, login: Login, hasExpired: boolean): Result {
  if (verdict.kind === 'served') return { outcome: 'passed' };
  if (verdict.kind === 'unknown') return notTried(verdict.message);
  if (hasExpired) return { outcome: 'failed', message: `${verdict.message} (its password has expired)` };
  const hint = verdict.kind === 'rejected' && /\s$/.test(login.password) ? ' (its value ends in white space)' : '';
  return { outcome: 'failed', message: verdict.message + hint };
}

/** Without an account, only an error that comes before authentication is a failure. */
async function withoutAccount(prober: Prober, address: Address): Promise<Result & Pick<ProbeStep, 'affects'>> {
  const verdict = await greet(prober, address);
  if (verdict.kind === 'served') return { outcome: 'passed' };
  if (verdict.kind === 'rejected') return notTried('no password that clients use could be tried');
  if (verdict.kind === 'unknown') return notTried(verdict.message);
  const affects = prober.driver.mayBeUnused?.test(verdict.message) ? 'some' : 'all';
  return { outcome: 'failed', message: verdict.message, affects };
}

export async function tryAsClient(prober: Prober, plan: ClientPlan, world: World): Promise<readonly ProbeStep[]> {
  const { from, driver } = prober;
  const steps: ProbeStep[] = [];
  const add = (step: ProbeStep['step'], target: string, result: Result, more: Partial<ProbeStep> = {}): boolean =>
    steps.push({ step, pod: from.name, target, affects: 'all', ...result, ...more }) > 0 && result.outcome !== 'failed';
  // Each password is sent once.
  const tried = new Set<string>();
  const silent = new Set<string>();
  let own: readonly Login[] | undefined = plan.logins;

  async function logInAt({ address, target }: Path, login: Login, client?: ClientPod): Promise<void> {
    const key = JSON.stringify([login.user, login.password]);
    if (silent.has(target) || tried.has(key) || tried.size >= MAX_LOGINS) return;
    tried.add(key);
    const attempt = { ...address, ...login };
    const excuse = plan.excuse(login, client !== undefined);
    const firstHand = client && excuse === undefined ? await logInFrom(prober, client, attempt) : undefined;
    const verdict = excuse ?? firstHand ?? (await logIn(prober, attempt));
    if (verdict.kind === 'unreachable') silent.add(target);
    const mayBeUnused = verdict.kind !== 'served' && driver.mayBeUnused?.test(verdict.message);
    const blamesPassword = verdict.kind === 'rejected' && !mayBeUnused;
    const hasExpired = blamesPassword && plan.hasExpired(login);
    const othersWork = steps.some(({ step, outcome }) => step === 'login' && outcome === 'passed');
    const { name } = client?.pod.metadata ?? {};
    const origin = firstHand ? ` from pod ${name}` : ` from ${from.name}, with the account of pod ${name}`;
    const whose = client === undefined ? '' : origin;
    // A client with several hosts passes over a read-only one, but has nothing better than `from`, which leads if any member does.
    const hasNoOther = client?.fallbacks.length === 0 || (client && address.host === from.pod.status.podIP);
    const isPartial = client === undefined ? mayBeUnused || othersWork : mayGoElsewhere(client);
    add('login', `${target} as ${login.user || 'the default user'}${whose}`, loginResult(verdict, login, hasExpired), {
      ...(hasNoOther && verdict.kind === 'served' && verdict.readOnly && { readOnly: verdict.readOnly }),
      ...(blamesPassword && !hasExpired && login.secret !== undefined && { secret: login.secret }),
      ...(firstHand && name !== undefined && { pod: name }),
      affects: isPartial ? 'some' : 'all',
    });
  }

  for (const route of plan.routes) {
    const name = `Service ${route.service}`;
    if (route.backends.length === 0) {
      add('connect', name, notTried('it has no Ready member'));
      continue;
    }
    const named = plan.clients.filter(({ service }) => service === route.service);
    // Another port of the Service may lead to a pooler or to Sentinel.
    const clients = named.filter(({ port = route.port }) => port === route.port);
    if (!add('resolve', name, plan.resolved(route.host))) continue;
    steps.push(...closedPorts(route, named), ...denials(route, clients, world));
    const found = pathOf(route, prober, world);
    if (typeof found === 'string') {
      add('connect', name, notTried(found));
      continue;
    }
    const connected = await connect(prober, route, found, plan);
    if (!add('connect', found.target, connected)) continue;
    const path = connected.outcome === 'passed' ? found : { ...found, address: found.direct };
    for (const client of clients)
      if (client.login !== undefined) await logInAt(path, client.login, client);
      else if (!clients.some(({ pod, login }) => pod === client.pod && login))
        add('login', `${path.target} for pod ${client.pod.metadata.name}`, notTried('its variables give no account'));
    for (const login of own ?? []) await logInAt(path, login);
    const hasResult = steps.some(({ step, outcome }) => step === 'login' && outcome !== 'not-tried');
    if (own !== undefined && !hasResult) add('login', path.target, await withoutAccount(prober, path.address));
    own = undefined;
  }
  return steps;
}
