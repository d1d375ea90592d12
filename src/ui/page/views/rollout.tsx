import type { Gate, Revision, Rollout, SetName } from '../../../operations/index.ts';
import { amountText, durationText } from '../../../report/format.ts';
import { StateKey } from '../../../report/lanes.tsx';
import type { Tone, Toned } from '../../../report/model.ts';
import { Badge, CellText, Table, ToneIcon } from '../../../report/parts.tsx';
import { href, setPath } from '../address.ts';
import { Ago, Card, Command, counted, Dim } from '../parts.tsx';

type Step = Rollout['steps'][number];

const STEPS: Readonly<Record<Step['step'], Toned>> = {
  done: { text: 'up to date', tone: 'good' },
  updating: { text: 'updating', tone: 'warn' },
  next: { text: 'next', tone: 'neutral' },
  waiting: { text: 'waiting', tone: 'unknown' },
  partitioned: { text: 'below the partition', tone: 'unknown' },
  manual: { text: 'updated when you delete its pod', tone: 'unknown' },
};

const GATES: Readonly<Record<Gate['kind'], string>> = {
  turn: 'Previous member has soaked',
  health: 'Other members are healthy',
  lag: 'Replication lag',
  quorum: 'Database can spare it',
  format: 'No known format barrier',
  backup: 'Tested backup is recent',
  leader: 'Its role allows a restart',
};

const GATE_TONES: Readonly<Record<Gate['state'], Tone>> = {
  passed: 'good',
  waiting: 'warn',
  failed: 'bad',
  unknown: 'unknown',
};
/** If more than this many consecutive steps are of the same kind, they are collapsed. */
const MAX_RUN = 6;

function numberOf({ kind, value, limit = 0, unit }: Gate): string {
  if (kind === 'backup')
    return `${value === undefined ? 'none' : `${durationText(value * 1000)} old`}, limit ${durationText(limit * 1000)}`;
  if (value === undefined) return '';
  if (kind === 'turn') return `${durationText((limit - value) * 1000)} left of ${durationText(limit * 1000)}`;
  return kind === 'health'
    ? `${value} healthy, ${limit} needed`
    : `${amountText(value, unit)}, limit ${amountText(limit, unit)}`;
}

const Gates = ({ gates, member }: { readonly gates: readonly Gate[]; readonly member: string }) => (
  <Table
    label={`Gates of ${member}`}
    class="gates"
    columns={['Gate', 'State', 'Value', 'Reason']}
    rows={gates.map((gate) => [
      GATES[gate.kind],
      <CellText cell={{ text: gate.state, tone: GATE_TONES[gate.state] }} />,
      numberOf(gate),
      gate.message ? (
        <span data-reason={gate.reason}>{gate.message}</span>
      ) : (
        gate.state === 'unknown' && <Dim>not reported</Dim>
      ),
    ])}
  />
);

function runsOf(steps: readonly Step[]): readonly (readonly Step[])[] {
  const runs: Step[][] = [];
  for (const step of steps) {
    const last = runs.at(-1);
    if (last?.[0]?.step === step.step && last[0].state === step.state && last[0].revision === step.revision)
      last.push(step);
    else runs.push([step]);
  }
  return runs.flatMap((run) => (run.length > MAX_RUN ? [run] : run.map((step) => [step])));
}

function Ladder({
  data: { steps, gates, partition, override },
  set,
}: {
  readonly data: Rollout;
  readonly set: SetName;
}) {
  // The steps run from the highest ordinal to the lowest. With a partition of 2, for example, the last two steps are
  // below the partition. Find the first such step.
  const firstBelow = partition === undefined ? undefined : steps[Math.max(0, steps.length - partition)];
  return (
    <ol class="ladder">
      {runsOf(steps).map((run) => {
        const { name, step, state, revision } = run[0]!;
        return (
          <li key={name} class={step}>
            {firstBelow && run.includes(firstBelow) && <p class="partition">partition: {partition}</p>}
            <div class="rung">
              <ToneIcon tone={STEPS[step].tone} />
              <a class="name" href={setPath(set, 'members', name)}>
                {name}
              </a>
              {run.length > 1 && <span class="name">… {run.at(-1)!.name}</span>}
              <strong>{STEPS[step].text}</strong>
              <Dim>{revision}</Dim>
              <StateKey state={state} />
            </div>
            {step === 'next' && (
              <div class="next-gates">
                <Gates gates={gates} member={name} />
                {override && (
                  <>
                    <p class="hint">To override once, which skips every gate for this member:</p>
                    <Command text={override} />
                  </>
                )}
              </div>
            )}
          </li>
        );
      })}
    </ol>
  );
}

const RevisionItem = ({ revision }: { readonly revision: Revision }) => (
  <div class="revision">
    <div class="heading">
      <h3>Revision {revision.number}</h3>
      {revision.isTarget && <span class="role">target</span>}
      <span class="name">{revision.images.join(', ')}</span>
      <Dim>
        {counted(revision.pods, 'pod')}, created <Ago atMs={revision.createdMs} />
      </Dim>
    </div>
    {revision.changes.map(({ path, before, after }) => (
      <pre class="code">
        {path}
        {before !== undefined && <span class="text bad">{`\n− ${before}`}</span>}
        {after !== undefined && <span class="text good">{`\n+ ${after}`}</span>}
      </pre>
    ))}
  </div>
);

export function RolloutView({ data, set }: { readonly data: Rollout; readonly set: SetName }) {
  const { steps, policy, strategy, revisions, image } = data;
  const done = steps.filter(({ step }) => step === 'done').length;
  const isPending = steps.some(({ step }) => step !== 'done');
  // If a rollout is in progress, the what-if link simulates how it continues. Otherwise the link opens a draft `roll`
  // scenario with the current image, for the user to edit.
  const whatIf = isPending ? { scenario: 'wait 10m' } : { draft: `roll set=${set.name} ${image}` };
  const aside = (
    <>
      <Dim>
        {done} of {steps.length} up to date and ready, strategy {strategy}
      </Dim>
      <a class="controls live-only" href={href(setPath(set, 'what-if'), whatIf)}>
        {isPending ? 'Simulate how it continues' : 'Simulate a rollout'}
      </a>
    </>
  );
  return (
    <>
      <Card title="Rollout" aside={aside}>
        {policy && (
          <p>
            <Badge
              text={policy.phase ?? 'no status'}
              tone={policy.phase === undefined ? 'unknown' : policy.phase === 'Held' ? 'warn' : 'neutral'}
            />{' '}
            <Dim>DataPolicy {policy.name}:</Dim> {policy.message}
          </p>
        )}
        <Ladder data={data} set={set} />
      </Card>
      <Card title="Revisions" aside={<Dim>Values of environment variables are masked.</Dim>}>
        {revisions.length === 0 && <p class="dim">No revision can be read.</p>}
        {revisions.map((revision) => (
          <RevisionItem revision={revision} />
        ))}
      </Card>
    </>
  );
}
