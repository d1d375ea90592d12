// Exit reasons, events, hooks, probes, logs and exec.
import {
  type Case,
  IMAGE,
  isFinished,
  isReady,
  type Part,
  runsAgain,
  type Session,
  shell,
  soon,
  waitsFor,
} from '../case.ts';

const runs = (name: string, container: Part, spec: Part = {}, more: Partial<Case> = {}): Case => ({
  name,
  spec: { containers: [{ name: 'main', image: IMAGE, ...container }], ...spec },
  ...more,
});
const stuck = (name: string, reason: string, container: Part): Case =>
  runs(name, { command: ['true'], ...container }, {}, { until: waitsFor(reason), ignoreLog: true });
const exec = (...command: string[]): Part => ({ exec: { command } });
const SLEEP = { command: ['sleep', '600'] };
const VOLUME = { volumeMounts: [{ name: 'v', mountPath: '/v' }] };
const SCRATCH = { volumes: [{ name: 'v', emptyDir: {} }] };
const TRAPPING = 'trap "echo signal=TERM; exit 0" TERM; touch /tmp/up; while :; do sleep 0.2; done';
const WHEN_UP = { readinessProbe: { ...exec('test', '-e', '/tmp/up'), timeoutSeconds: 30, periodSeconds: 1 } };

/** The finalizer keeps the pod's last status. */
const deleted = (name: string, script: string, container: Part, graceSeconds: number): Case =>
  runs(
    name,
    shell(script, { ...WHEN_UP, ...container }),
    { terminationGracePeriodSeconds: graceSeconds },
    {
      metadata: { finalizers: ['example.test/keep'] },
      until: isReady,
      ignoreLog: true,
      incidental: /^event\.Unhealthy$/,
      async act({ kubectl, until }) {
        await kubectl('delete', 'pod', name, '--wait=false');
        await until(isFinished);
        return {};
      },
    },
  );

const logs = (name: string, script: string, options: Record<string, string[]>, container: Part = {}): Case =>
  runs(
    name,
    shell(script, container),
    {},
    { ignoreLog: true, act: (session) => each(session, options, ['logs', name]) },
  );

async function each({ kubectl }: Session, commands: Record<string, string[]>, prefix: string[]) {
  const report: Record<string, string> = {};
  for (const [name, args] of Object.entries(commands)) {
    const output = await kubectl(...prefix, ...args);
    report[name] = JSON.stringify(output.replace(/x{100,}/g, (run) => `x*${run.length}`));
  }
  return report;
}

export const LIFECYCLE: readonly Case[] = [
  runs('exit-zero', { command: ['true'] }),
  runs('exit-code', shell('exit 42')),
  runs('exit-by-signal', { command: ['perl', '-e', 'unpack "p", pack "Q", 1'] }),
  runs('command-not-found', { command: ['none'] }),
  runs('command-not-executable', { command: ['/etc/passwd'] }),
  ...Object.entries({ 'interpreter-missing': '#!/none', 'format-unknown': 'text' }).map(([name, text]) =>
    runs(
      name,
      { command: ['/v/run'], ...VOLUME },
      { ...SCRATCH, initContainers: [shell(`echo '${text}' >/v/run; chmod +x /v/run`, { name: 'first', ...VOLUME })] },
    ),
  ),
  runs('termination-message', shell('echo -n gone >/dev/termination-log; exit 1')),
  runs(
    'termination-message-from-log',
    shell('echo last=words; exit 1', { terminationMessagePolicy: 'FallbackToLogsOnError' }),
  ),
  runs(
    'deadline',
    SLEEP,
    { activeDeadlineSeconds: 45 },
    {
      until: (pod) => isFinished(pod) && pod.status.containerStatuses?.[0].state.terminated !== undefined,
      ignoreLog: true,
    },
  ),
  runs(
    'init-fails',
    { command: ['true'] },
    { initContainers: [shell('exit 3', { name: 'first' })] },
    { ignoreLog: true },
  ),
  runs('sidecar-ends-with-pod', shell(soon('[ -e /v/up ]'), VOLUME), {
    ...SCRATCH,
    terminationGracePeriodSeconds: 30,
    initContainers: [shell(TRAPPING.replace('/tmp', '/v'), { name: 'sidecar', restartPolicy: 'Always', ...VOLUME })],
  }),
  runs(
    'restart-keeps',
    shell(
      'if [ -e /v/x ]; then echo "kept=$(ls /dev/shm /tmp | xargs)"; else touch /v/x /tmp/x /dev/shm/x; exit 1; fi',
      VOLUME,
    ),
    { ...SCRATCH, restartPolicy: 'OnFailure' },
    { incidental: /^status\.main\.last$/ },
  ),
  runs(
    'liveness-fails',
    shell('[ -e /v/once ] && touch /tmp/fine; touch /v/once; exec sleep 600', {
      ...VOLUME,
      livenessProbe: {
        ...exec('cat', '/tmp/fine'),
        initialDelaySeconds: 5,
        periodSeconds: 2,
        timeoutSeconds: 30,
        failureThreshold: 1,
      },
    }),
    { ...SCRATCH, restartPolicy: 'Always' },
    { until: (pod) => runsAgain(pod) && isReady(pod) },
  ),
  runs('startup-probe-fails', {
    ...SLEEP,
    startupProbe: { tcpSocket: { port: 81 }, timeoutSeconds: 30, periodSeconds: 1, failureThreshold: 2 },
  }),
  runs('post-start-fails', { ...SLEEP, lifecycle: { postStart: exec('false') } }),
  stuck('config-map-missing', 'CreateContainerConfigError', { envFrom: [{ configMapRef: { name: 'none' } }] }),
  stuck('root-refused', 'CreateContainerConfigError', { securityContext: { runAsNonRoot: true } }),
  stuck('image-never-pulled', 'ErrImageNeverPull', { image: 'example/none:1', imagePullPolicy: 'Never' }),
  stuck('image-name-invalid', 'InvalidImageName', { image: 'Example/UPPER:1' }),
  deleted('stop-gracefully', TRAPPING, {}, 30),
  deleted('stop-ignored', 'touch /tmp/up; exec sleep 600', {}, 3),
  deleted(
    'stop-hook',
    TRAPPING,
    { lifecycle: { preStop: exec('bash', '-c', 'echo -n hook >/dev/termination-log') } },
    30,
  ),
  deleted('stop-hook-fails', TRAPPING, { lifecycle: { preStop: exec('false') } }, 30),
  logs('logs-options', 'printf "one\\ntwo\\n\\nlast"', {
    all: [],
    tail: ['--tail=2'],
    none: ['--tail=0'],
    bytes: ['--limit-bytes=5'],
    times: ['--timestamps', '--tail=1'],
    previous: ['--previous'],
    other: ['-c', 'none'],
  }),
  logs('logs-long-line', 'echo one; head -c 40000 /dev/zero | tr "\\0" x; echo', { all: [], tail: ['--tail=1'] }),
  logs('logs-streams', 'echo out; sleep 1; echo err >&2; sleep 1; printf "a\\r\\nb\\tc\\n" >/dev/stdout', { all: [] }),
  logs('logs-terminal', 'tty; echo $TERM', { all: [] }, { tty: true, stdin: true }),
  runs(
    'exec',
    { ...SLEEP, workingDir: '/usr', env: [{ name: 'A', value: 'b' }], securityContext: { runAsUser: 33 } },
    {},
    {
      until: isReady,
      act: (session) =>
        each(
          session,
          {
            context: ['sh', '-c', 'id; pwd; echo $A $HOME; umask'],
            status: ['sh', '-c', 'echo no >&2; exit 7'],
            missing: ['none'],
          },
          ['exec', 'exec', '--'],
        ),
    },
  ),
];
