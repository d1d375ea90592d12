import { kubectl } from '../../base/commands.ts';
import { filesOf } from '../../base/facts/settings.ts';
import type { Container, Probe } from '../../base/observed.ts';
import { shortened } from '../../base/text.ts';
import { runsPatroni } from '../../databases/patroni/index.ts';
import { type Asked, check, edited, inTemplate, remade } from '../rule.ts';

const PROBES = ['livenessProbe', 'readinessProbe', 'startupProbe'] as const;

/** What a probe asks, as text. */
const asks = ({ exec, httpGet }: Probe): string => [...(exec?.command ?? []), httpGet?.path ?? ''].join(' ');

/** Questions that a member can answer only while most others are there. */
const OF_CLUSTER =
  /_cluster\/health(?!\S*local=true)|endpoint health|cluster[-_]health|\brs\.status|cluster_status|node-is-quorum-critical|wsrep_cluster_status/;

const asksCluster = ({ database }: Asked, probe: Probe): boolean =>
  OF_CLUSTER.test(asks(probe)) || (database?.name === 'etcd' && /^\/health$/.test(probe.httpGet?.path ?? ''));

/** When the cluster has no quorum every member is restarted. */
export const livenessOfCluster = check({
  id: 'liveness-of-cluster',
  severity: 'warning',
  summary: 'The liveness probe fails when the cluster loses quorum',
  rule: {
    text: 'A failing liveness probe restarts the container. What asks for the state of the cluster fails in all members at once, and the restarts keep them from coming together again.',
    source: 'spec.template.spec.containers[].livenessProbe',
  },
  finds(asked) {
    const { main } = asked;
    if (main.livenessProbe === undefined || !asksCluster(asked, main.livenessProbe)) return null;
    return {
      says: `its liveness asks for the state of the whole cluster (${shortened(asks(main.livenessProbe))}): without a quorum all members are restarted`,
      ways: [edited(asked, 'ask only whether the process itself answers (tcpSocket), or leave liveness out')],
    };
  },
});

/** What a probe runs, with the scripts in sight that it calls, and those that they call. */
function scriptsOf(probe: Probe, { set, world }: Asked): string {
  const files = filesOf(set, world);
  const reached = new Set([asks(probe)]);
  for (const caller of reached) for (const [name, text] of files) if (caller.includes(`/${name}`)) reached.add(text);
  return [...reached].join('\n');
}

export const livenessOfLeader = check({
  id: 'liveness-of-leader',
  severity: 'risk',
  summary: 'The liveness probe depends on the leader',
  rule: {
    text: 'A failing liveness probe restarts the container, which does not bring another member back.',
    source: 'spec.template.spec.containers[].livenessProbe',
  },
  finds(asked) {
    const probe = asked.main.livenessProbe;
    const host =
      probe && /(?:-h|--host)[ =]"?\$[{(]?(\w*(?:MASTER|PRIMARY|LEADER)_HOST)/.exec(scriptsOf(probe, asked))?.[1];
    if (host === undefined) return null;
    return {
      says: `its liveness asks the leader (${host}): while that is away, the copies that are left are restarted too`,
      ways: [edited(asked, 'ask only the member itself')],
    };
  },
});

/** The first member waits for others that are not created before it is Ready. */
export const readinessNeedsPeers = check({
  id: 'readiness-needs-peers',
  severity: 'warning',
  summary: 'The readiness probe needs a quorum that OrderedReady never starts',
  rule: {
    text: 'With OrderedReady the second member is created when the first is Ready; a first member that is Ready only in a quorum waits for ever.',
    source: 'spec.podManagementPolicy',
  },
  finds(asked) {
    const { main, set, replicas, database } = asked;
    const probe = main.readinessProbe;
    if (set.spec.podManagementPolicy === 'Parallel' || replicas < 3 || database?.votes !== true) return null;
    if (probe === undefined || !asksCluster(asked, probe)) return null;
    return {
      says: `no member is Ready without a quorum (${shortened(asks(probe))}), and OrderedReady starts the second only when the first is: a new ${database.name} never starts`,
      ways: [remade(asked, 'start all at once', { spec: { podManagementPolicy: 'Parallel' } })],
    };
  },
});

/** Members that have to find each other before they are Ready. */
export const peersNeedNames = check({
  id: 'peers-need-names',
  severity: 'warning',
  summary: 'Members must find each other before they are Ready, but DNS lists only Ready pods',
  rule: {
    text: 'DNS has the names of members that are Ready; of the others only when the service says so.',
    source: 'Service spec.publishNotReadyAddresses',
  },
  finds(asked) {
    const { main, set, world, namespace, replicas } = asked;
    const service = world.observed.services.find(
      ({ metadata }) => metadata.namespace === namespace && metadata.name === set.spec.serviceName,
    );
    const probe = main.readinessProbe;
    if (service === undefined || service.spec.publishNotReadyAddresses === true || replicas < 2) return null;
    if (probe === undefined || !asksCluster(asked, probe) || asked.database?.votes === false) return null;
    const name = service.metadata.name ?? '';
    const patch = { spec: { publishNotReadyAddresses: true } };
    return {
      says: `its members are Ready only together, and service ${name} tells their names only when they are Ready: they never find each other`,
      ways: [
        {
          does: 'tell them before',
          commands: [kubectl(namespace, 'patch', 'svc', name, '-p', JSON.stringify(patch))],
          data: { kind: 'keeps' },
          patch: { kind: 'Service', name, patch },
        },
      ],
    };
  },
});

const PATIENCE_SECONDS = 60;

/** How long a container may be silent from its start. */
const patienceOf = ({ initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3 }: Probe): number =>
  initialDelaySeconds + periodSeconds * failureThreshold;

/** Recovery after a crash takes longer than the probe waits. */
export const livenessHasty = check({
  id: 'liveness-hasty',
  severity: 'risk',
  summary: 'The liveness probe does not allow time for crash recovery',
  rule: {
    text: 'After a crash a database replays its log before it answers. A liveness probe that does not wait for that restarts it, and it begins anew; a startup probe holds liveness back.',
    source: 'spec.template.spec.containers[].startupProbe',
  },
  finds(asked) {
    const { main, database } = asked;
    const probe = main.livenessProbe;
    if (database === null || probe === undefined || main.startupProbe !== undefined) return null;
    // That a process exists, and that Patroni lives, is true during recovery too.
    const isOfProcess =
      /\b(pgrep|pidof)\b/.test(asks(probe)) || (runsPatroni(asked.set) && probe.httpGet !== undefined);
    if (!database.storesData || database.respondsDuringRecovery || isOfProcess) return null;
    const seconds = patienceOf(probe);
    if (seconds >= PATIENCE_SECONDS) return null;
    const { exec, httpGet, tcpSocket, grpc, timeoutSeconds } = probe;
    const action = JSON.parse(JSON.stringify({ exec, httpGet, tcpSocket, grpc, timeoutSeconds })) as object;
    const startupProbe = { ...action, periodSeconds: 10, failureThreshold: 90 };
    return {
      says: `${database.name} is restarted when it does not answer within ${seconds} s of its start: after a crash it may need longer`,
      ways: [
        inTemplate(asked, 'give it a quarter of an hour to start', { containers: [{ name: main.name, startupProbe }] }),
      ],
    };
  },
});

/** Programs that need a good part of a second to start, on an idle machine. */
const HEAVY =
  /(^|[\s/])(mongo|mongosh|rabbitmq-diagnostics|rabbitmqctl|nodetool|cqlsh|kafka-[\w-]+(\.sh)?|mysqladmin|mysql|zkCli\.sh)(\s|$)/;

export const probeTimeout = check({
  id: 'probe-timeout',
  severity: 'risk',
  summary: "A probe's timeout is too short for the client that it runs",
  rule: {
    text: 'A probe that takes longer than timeoutSeconds (1 when unsaid) has failed. A client that has to start, connect and log in needs longer on a busy node.',
    source: 'spec.template.spec.containers[].livenessProbe.timeoutSeconds',
  },
  finds(asked) {
    for (const container of asked.spec.containers) {
      const hasty = PROBES.filter((field) => {
        const probe = container[field];
        return probe !== undefined && HEAVY.test(asks(probe)) && (probe.timeoutSeconds ?? 1) < 3;
      });
      const [first] = hasty;
      if (first === undefined) continue;
      const program = HEAVY.exec(asks(container[first]!))![2];
      const longer = Object.fromEntries(hasty.map((field) => [field, { timeoutSeconds: 10 }]));
      const then = first === 'livenessProbe' ? 'the database is restarted' : 'the member is not Ready';
      return {
        says: `${first} of container ${container.name} gives ${program} ${container[first]!.timeoutSeconds ?? 1} s to start and answer: on a busy node it may fail, and ${then}`,
        ways: [inTemplate(asked, 'wait longer', { containers: [{ name: container.name, ...longer }] })],
      };
    }
    return null;
  },
});

const portOf = ({ httpGet, tcpSocket }: Probe): string | number | undefined => (httpGet ?? tcpSocket)?.port;
const lacks = ({ ports = [] }: Container, port: string | number | undefined): boolean =>
  typeof port === 'string' && !/^\d+$/.test(port) && !ports.some(({ name }) => name === port);

export const probePort = check({
  id: 'probe-port',
  severity: 'warning',
  summary: 'A probe uses a port name that the container does not declare',
  rule: {
    text: 'A port by name is looked up among those that the container declares; a probe of an unknown one always fails.',
    source: 'spec.template.spec.containers[].ports[].name',
  },
  finds(asked) {
    for (const container of asked.spec.containers)
      for (const field of PROBES) {
        const probe = container[field];
        const port = probe && portOf(probe);
        if (!lacks(container, port)) continue;
        return {
          says: `${field} of container ${container.name} asks port ${port}, which the container does not declare`,
          ways: [edited(asked, `declare ${port} among its ports, or ask the number`)],
        };
      }
    return null;
  },
});
