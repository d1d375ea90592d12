import type { Impact, PlacedMember, SetName, Topology, TopologyNode } from '../../../operations/index.ts';
import { STATE_TEXT } from '../../../report/format.ts';
import type { Toned } from '../../../report/model.ts';
import { CellText, Table } from '../../../report/parts.tsx';
import { currentParameters, href, hrefWith, setPath, whyPath } from '../address.ts';
import { Card, counted, Dim, Empty, Notice, SetLink, Unknown } from '../parts.tsx';
import { Claim } from './members.tsx';

const zoneText = (name: string): string => (name === '' ? 'Zone unknown' : `Zone ${name}`);

const stateText = ({ leftover, state, node }: PlacedMember): string =>
  leftover ? 'left behind' : `${STATE_TEXT[state]}${state === 'pending' && node === undefined ? ', no node' : ''}`;

function Chip({ member }: { readonly member: PlacedMember }) {
  const { name, state, leader, leftover, claims, set, node } = member;
  const address = leftover
    ? whyPath({ kind: 'PersistentVolumeClaim', namespace: set.namespace, name })
    : setPath(set, 'members', name);
  return (
    <li class={`chip${node === undefined ? ' away' : ''}`} title={`${set.namespace}/${name}: ${stateText(member)}`}>
      <i class={`swatch s-${state}`} />
      <span>
        <a class="name" href={address}>
          {name}
        </a>{' '}
        {leader && <span class="role">leader</span>} {state !== 'ready' && <Dim>{stateText(member)}</Dim>}
      </span>
      <span class="claims">
        {claims.map((claim) => (
          <Claim claim={claim} />
        ))}
      </span>
    </li>
  );
}

const Chips = ({ members }: { readonly members: readonly PlacedMember[] }) =>
  members.length === 0 ? null : (
    <ul class="chips">
      {members.map((member) => (
        <Chip key={`${member.set.namespace}/${member.name}`} member={member} />
      ))}
    </ul>
  );

function NodeBox({ node: { name, condition, members, more } }: { readonly node: TopologyNode }) {
  const isSelected = currentParameters().node === name;
  const tone = condition === 'unknown' ? 'unknown' : condition === 'cordoned' ? 'warn' : 'bad';
  return (
    <div class={`node${isSelected ? ' selected' : ''}`}>
      <div class="heading">
        <h3>
          <a href={hrefWith({ zone: undefined, node: isSelected ? undefined : name })} aria-current={isSelected}>
            {name}
          </a>
        </h3>
        {condition !== 'ready' && (
          <CellText cell={{ text: condition === 'unknown' ? 'state unknown' : condition, tone }} />
        )}
      </div>
      <Chips members={members} />
      {members.length === 0 && <Dim>no members</Dim>}
      {more > 0 && <Dim>and {more} more</Dim>}
    </div>
  );
}

function consequenceOf({ onlyCopy, losesMajority }: Impact): Toned {
  if (onlyCopy) return { text: 'loses all its members', tone: 'bad' };
  return losesMajority
    ? { text: 'has no ready majority', tone: 'bad' }
    : { text: 'keeps a ready majority', tone: 'good' };
}

function ImpactCard({ impact, set }: { readonly impact: readonly Impact[]; readonly set: SetName | undefined }) {
  const { node, zone = '' } = currentParameters();
  const scenarios =
    node === undefined
      ? zone === ''
        ? []
        : [['loss', `lose-zone ${zone}`]]
      : [
          ['loss', `lose-node ${node}`],
          ['drain', `drain ${node}`],
        ];
  const simulations = ({ namespace }: SetName) =>
    scenarios.map(([text, scenario]) => (
      <a
        class="spaced"
        href={set ? href(setPath(set, 'what-if'), { scenario }) : href('/what-if', { namespace, scenario })}
      >
        {text}
      </a>
    ));
  const aside = node && (
    <a class="controls live-only" href={whyPath({ kind: 'Node', namespace: '', name: node })}>
      Explain this node
    </a>
  );
  return (
    <Card title={`If ${node === undefined ? `zone ${zone}` : `node ${node}`} is lost`} aside={aside}>
      {impact.length === 0 ? (
        <p class="dim">None of these StatefulSets has a member there.</p>
      ) : (
        <Table
          label="What is lost"
          columns={['StatefulSet', 'Consequence', 'Members there', 'Still ready', 'Volumes tied there', 'Simulate']}
          rows={impact.map((each) => [
            <SetLink set={each} />,
            <CellText cell={consequenceOf(each)} />,
            each.members.map((name) => `${name}${each.leaders.includes(name) ? ' (leader)' : ''}`).join(', '),
            `${each.readyAfter} of ${each.replicas}`,
            each.stranded ?? <Unknown />,
            simulations(each),
          ])}
        />
      )}
    </Card>
  );
}

function AsTable({ data: { zones, unplaced } }: { readonly data: Topology }) {
  const row = (zone: string, node: string) => (member: PlacedMember) => [
    zone,
    node,
    `${member.set.namespace}/${member.name}`,
    `${stateText(member)}${member.leader ? ', leader' : ''}`,
    member.claims.map(({ name, tiedTo }) => `${name}${tiedTo ? ` (only ${tiedTo})` : ''}`).join(', '),
  ];
  const rows = zones.flatMap(({ name, nodes, waiting }) => [
    ...nodes.flatMap((node) => node.members.map(row(name || 'unknown', node.name))),
    ...waiting.map(row(name, 'none')),
  ]);
  return (
    <details>
      <summary>Show as a table</summary>
      <Table
        label="Placement"
        columns={['Zone', 'Node', 'Member', 'State', 'Claims']}
        rows={[...rows, ...unplaced.map(row('none', 'none'))]}
      />
    </details>
  );
}

export function TopologyView({ data, set }: { readonly data: Topology; readonly set: SetName | undefined }) {
  const { zones, unplaced, impact, moreNodes, moreSets } = data;
  const selected = currentParameters().zone;
  if (zones.length + unplaced.length === 0) return <Empty title="No node and no member is known" />;
  return (
    <>
      {moreSets > 0 && (
        <Notice tone="unknown">{counted(moreSets, 'more StatefulSet')} are left out. Select a namespace.</Notice>
      )}
      <div class="zones">
        {zones.map(({ name, nodes, waiting }) => (
          <section key={name} class={`card zone${selected === name ? ' selected' : ''}`}>
            <h2>
              {name === '' ? (
                zoneText(name)
              ) : (
                <a
                  href={hrefWith({ node: undefined, zone: selected === name ? undefined : name })}
                  aria-current={selected === name}
                >
                  {zoneText(name)}
                </a>
              )}
            </h2>
            <div class="nodes">
              {nodes.map((node) => (
                <NodeBox key={node.name} node={node} />
              ))}
            </div>
            {waiting.length > 0 && <p class="hint">Without a node, and tied to this zone by a volume:</p>}
            <Chips members={waiting} />
          </section>
        ))}
      </div>
      {impact ? (
        <ImpactCard impact={impact} set={set} />
      ) : (
        <p class="hint live-only">Select a node or a zone to see what would be lost with it.</p>
      )}
      {unplaced.length > 0 && (
        <Card title="Without a node">
          <Chips members={unplaced} />
        </Card>
      )}
      {moreNodes > 0 && <p class="hint">{counted(moreNodes, 'more node')} are not shown.</p>}
      <AsTable data={data} />
    </>
  );
}
