import type { BackupSummary, Health, NodeAlert, SetRow, SetsView as Sets } from '../../../operations/index.ts';
import { STATE_TEXT } from '../../../report/format.ts';
import { StateKey } from '../../../report/lanes.tsx';
import { CellText, Table } from '../../../report/parts.tsx';
import type { ClusterName } from '../../protocol.ts';
import { currentParameters, hrefWith, whyPath } from '../address.ts';
import { Ago, Command, counted, Dim, Empty, FillBar, HEALTH, HealthBadge, Notice, SetLink } from '../parts.tsx';

const EXAMPLE = '"$(npm root -g)/perdure/examples/what-if/web.yaml"';

function Cells({ row: { cells, ready, replicas } }: { readonly row: SetRow }) {
  const textOf = ({ name, count, state, leader }: SetRow['cells'][number]): string =>
    `${count === 1 ? name : counted(count, 'member')}: ${STATE_TEXT[state]}${leader ? ', leader' : ''}`;
  if (cells.length === 0) return <Dim>scaled to 0</Dim>;
  return (
    <span class="members">
      <span class="count">
        {cells[0]?.state === 'unknown' ? '?' : ready}/{replicas}
      </span>
      <span class="cells" role="img" aria-label={cells.map(textOf).join('; ')}>
        {cells.map((cell) => (
          <i class={`cell s-${cell.state}${cell.leader ? ' leader' : ''}`} title={textOf(cell)}>
            {cell.count > 1 && cell.count}
          </i>
        ))}
      </span>
    </span>
  );
}

function Leader({ row: { leaders, splitBrain, isDatabase } }: { readonly row: SetRow }) {
  if (leaders === undefined) return isDatabase ? <Dim>unknown</Dim> : null;
  if (leaders.length === 0) return <CellText cell={{ text: 'none', tone: 'bad' }} />;
  const text = leaders.length > 2 ? counted(leaders.length, 'leader') : leaders.join(', ');
  return splitBrain ? <CellText cell={{ text, tone: 'bad' }} /> : <span class="name">{text}</span>;
}

export function LastTest({ summary }: { readonly summary: BackupSummary | undefined }) {
  if (summary === undefined) return <Dim>unknown</Dim>;
  if (summary.lastTestFailed) return <CellText cell={{ text: 'test failed', tone: 'bad' }} />;
  if (summary.verifiedMs !== undefined) return <Ago atMs={summary.verifiedMs} />;
  return summary.count === 0 ? (
    <Dim>no backup recorded</Dim>
  ) : (
    <CellText cell={{ text: 'never tested', tone: 'warn' }} />
  );
}

function Cause({ row }: { readonly row: SetRow }) {
  const { cause, failover, splitBrain } = row;
  return (
    <>
      {splitBrain && <div class="text bad">More than one member reports being the leader</div>}
      {cause && (
        <div class="cause" data-reason={cause.reason} title={cause.message}>
          {cause.message}
        </div>
      )}
      {failover && (
        <div class="text warn" data-reason="Failover">
          Failover <Ago atMs={failover.atMs} />:{' '}
          {failover.cause === undefined
            ? `${failover.to} replaced ${failover.from}`
            : `${failover.from} got the volume of ${failover.to}`}
        </div>
      )}
    </>
  );
}

const NodeNotice = ({ node: { name, condition, health, cause } }: { readonly node: NodeAlert }) => (
  <Notice tone={health === 'blocked' ? 'bad' : 'warn'}>
    <a href={whyPath({ kind: 'Node', namespace: '', name })}>
      Node {name} is {condition}
      {condition === 'cordoned' && health === 'blocked' && ', and its drain is blocked'}
    </a>
    {cause && <span data-reason={cause.reason}>: {cause.message}</span>}
  </Notice>
);

function NoSets({ cluster }: { readonly cluster: ClusterName }) {
  const { namespace, search } = currentParameters();
  if (namespace !== undefined || search !== undefined)
    return (
      <Empty title="No StatefulSet matches">
        <p>
          <a href="/">Clear the filters</a>
        </p>
      </Empty>
    );
  return (
    <Empty title="No StatefulSets yet">
      <p>They appear here as soon as they are created. To try an example:</p>
      <Command text={`${cluster.kubectl} apply -f ${EXAMPLE}`} />
    </Empty>
  );
}

export function SetsView({ data, cluster }: { readonly data: Sets; readonly cluster: ClusterName }) {
  const { counts, total, page, pages, order, nodes, moreNodes } = data;
  const rows = order.map((key) => data.rows[key]!);
  const states = [...new Set(rows.flatMap(({ cells }) => cells.map(({ state }) => state)))].sort();
  return (
    <>
      {data.unfinished?.map((text) => (
        <Notice key={text} tone="bad">
          {text}. Run it again to finish or undo it.
        </Notice>
      ))}
      {nodes.map((node) => (
        <NodeNotice key={node.name} node={node} />
      ))}
      {moreNodes > 0 && (
        <Notice tone="warn">
          <a href="/topology">{counted(moreNodes, 'more node')} with pods cannot be scheduled to</a>
        </Notice>
      )}
      {total === 0 ? (
        <NoSets cluster={cluster} />
      ) : (
        <section class="card" aria-label="StatefulSets, worst first">
          <p class="counts">
            <strong>{counted(total, 'StatefulSet')}</strong>
            {(Object.keys(HEALTH) as Health[]).map(
              (health) =>
                counts[health] > 0 && (
                  <CellText
                    cell={{
                      ...HEALTH[health],
                      text: `${counts[health].toLocaleString('en-US')} ${HEALTH[health].text}`,
                    }}
                  />
                ),
            )}
          </p>
          <Table
            label="StatefulSets"
            class="sets"
            columns={['Name', 'State', 'Members', 'Cause', 'Leader', 'Fullest volume', 'Restore test']}
            keys={order}
            rows={rows.map((row) => [
              <SetLink set={row} />,
              <HealthBadge health={row.health} />,
              <Cells row={row} />,
              <Cause row={row} />,
              <Leader row={row} />,
              row.fill ? <FillBar fill={row.fill} /> : row.claims > 0 && <Dim>unknown</Dim>,
              row.claims === 0 && !row.backups?.count ? null : <LastTest summary={row.backups} />,
            ])}
          />
          <div class="footer">
            <p class="legend">
              {states.map((state) => (
                <StateKey state={state} />
              ))}
              <span class="key">
                <i class="swatch leader" />
                leader
              </span>
            </p>
            {pages > 1 && (
              <Dim>
                {order.length} of {total} are shown, worst first
              </Dim>
            )}
            {pages > 1 && (
              <nav class="pages" aria-label="Pages">
                {page > 1 && <a href={hrefWith({ page: page - 1 })}>Previous</a>}
                <Dim>
                  Page {page} of {pages}
                </Dim>
                {page < pages && <a href={hrefWith({ page: page + 1 })}>Next</a>}
              </nav>
            )}
          </div>
        </section>
      )}
    </>
  );
}
