import { useEffect, useErrorBoundary } from 'preact/hooks';
import type { SetName, SetRow } from '../../operations/index.ts';
import { CellText } from '../../report/parts.tsx';
import type { Frame } from '../protocol.ts';
import { currentParameters, href, hrefWith, navigate, setPath, usePath, useRestoredScroll } from './address.ts';
import { Ago, Choices, Command, Dim, Empty, HealthBadge, Notice, sentence, timeText } from './parts.tsx';
import { CLUSTER_TABS, type Route, routeOf, SET_TABS } from './routes.tsx';
import { savePage } from './save.ts';
import { type Stream, useStream } from './stream.ts';

function Connection({ stream: { frame, isCut, refusal } }: { readonly stream: Stream }) {
  const connection = isCut || refusal?.status === 401 ? 'disconnected' : (frame?.status.connection ?? 'connecting');
  const tone = ({ live: 'good', connecting: 'unknown', disconnected: 'bad' } as const)[connection];
  return (
    <span role="status" class="connection">
      <CellText cell={{ text: connection, tone }} />
    </span>
  );
}

function TopBar({ stream, route }: { readonly stream: Stream; readonly route: Route | undefined }) {
  const { cluster, status } = stream.frame ?? {};
  const { namespace } = currentParameters();
  const tabs = Object.entries(CLUSTER_TABS).map(([tab, text]) => ({
    text,
    href: href(`/${tab}`, { namespace }),
    isCurrent: route?.set === undefined && route?.tab === tab,
  }));
  const save = (): void =>
    savePage(
      `Saved from perdure ui on ${new Date().toString()}. Context: ${cluster?.context}${status?.namespace ? `, only namespace ${status.namespace}` : ''}.`,
    );
  return (
    <header class="top">
      <strong>Perdure</strong>
      <Choices label="Cluster" class="tabs" choices={tabs} />
      <span class="context" title={cluster?.server}>
        {cluster?.context}
        {status?.namespace && <Dim> · only {status.namespace}</Dim>}
      </span>
      <Connection stream={stream} />
      <button type="button" onClick={save}>
        Save page
      </button>
    </header>
  );
}

/** Shows warnings that explain why the data on screen may be stale or incomplete. */
function Caveats({ stream: { frame, isCut, heardMs } }: { readonly stream: Stream }) {
  const { connection, sinceMs = 0, error = '', unreadable = [] } = frame?.status ?? {};
  if (isCut)
    return (
      <Notice tone="bad">
        <strong>perdure ui does not respond.</strong> {heardMs && `This is the state of ${timeText(heardMs)}. `}
        If you stopped it, start it again and open the link that it prints.
      </Notice>
    );
  if (connection === 'disconnected')
    return (
      <Notice tone="bad">
        <strong>Cannot reach {frame?.cluster.server}:</strong> {sentence(error)} Anything below is the state of{' '}
        <Ago atMs={sinceMs} />. The page reconnects by itself; if it does not, check your network and credentials.
      </Notice>
    );
  if (unreadable.length === 0) return null;
  const reasons = [...new Set(unreadable.map(({ why }) => why))];
  const whatFor = (why: string): string[] => unreadable.filter((each) => each.why === why).map(({ what }) => what);
  return (
    <Notice tone="unknown">
      <strong>Problems may be missed.</strong> Cannot read{' '}
      {reasons.map((why) => `${whatFor(why).join(', ')}: ${why}`).join('; ')}.
    </Notice>
  );
}

function SetHeading({
  set,
  tab,
  row,
}: {
  readonly set: SetName;
  readonly tab: string;
  readonly row: SetRow | undefined;
}) {
  const tabs = Object.entries(SET_TABS).map(([each, text]) => ({
    text,
    href: setPath(set, each),
    isCurrent: each === tab,
  }));
  return (
    <>
      <div class="heading">
        <h1>
          <Dim>{set.namespace}/</Dim>
          {set.name}
        </h1>
        {row && <HealthBadge health={row.health} />}
        {row && row.cells[0]?.state !== 'unknown' && (
          <Dim>
            {row.ready} of {row.replicas} ready
          </Dim>
        )}
      </div>
      <Choices label="StatefulSet" class="tabs set-tabs" choices={tabs} />
      {row?.splitBrain && (
        <Notice tone="bad">
          <strong>{row.leaders?.join(' and ')} each report being the leader.</strong> Their data may be diverging. Stop
          writes to all but one before you restart any of them.
        </Notice>
      )}
    </>
  );
}

function ClusterHeading({ route, frame }: { readonly route: Route; readonly frame: Frame | undefined }) {
  const { namespace = '', search = '' } = currentParameters();
  const namespaces = [...new Set([...(frame?.namespaces ?? []), namespace])].filter(Boolean);
  const filter = (key: string, replace: boolean) => (event: Event) =>
    navigate(hrefWith({ [key]: (event.target as HTMLInputElement).value || undefined, page: undefined }), { replace });
  return (
    <div class="heading">
      <h1>{route.title}</h1>
      {route.tab !== 'why' && (
        <form class="filters" onSubmit={(event) => event.preventDefault()}>
          {route.tab === '' && (
            <input
              type="search"
              aria-label="Search by name"
              placeholder="Search"
              value={search}
              onInput={filter('search', true)}
            />
          )}
          <select aria-label="Namespace" value={namespace} onChange={filter('namespace', false)}>
            <option value="">All namespaces</option>
            {namespaces.map((each) => (
              <option value={each}>{each}</option>
            ))}
          </select>
        </form>
      )}
    </div>
  );
}

function Content({
  route,
  frame,
  stream,
}: {
  readonly route: Route;
  readonly frame: Frame | undefined;
  readonly stream: Stream;
}) {
  const [failure] = useErrorBoundary();
  const problem = stream.refusal ?? frame?.error ?? (failure && { message: `This view cannot be drawn: ${failure}` });
  if (problem !== undefined) {
    const isUnreadable = frame?.error?.reason === 'Unreadable';
    return (
      <Empty title={problem.message}>
        {isUnreadable ? (
          <>
            <p>List your permissions, or start perdure ui with -n and a namespace that you may read.</p>
            <Command text={`${frame.cluster.kubectl} auth can-i --list`} />
          </>
        ) : (
          <p>
            <a href="/">Show all StatefulSets</a>
          </p>
        )}
      </Empty>
    );
  }
  if (frame?.data !== undefined) return <>{route.render(frame)}</>;
  const isWaiting = stream.isCut || stream.frame?.status.connection === 'disconnected';
  return <p class="loading">{isWaiting ? 'Waiting for the connection…' : 'Reading the cluster…'}</p>;
}

export function App() {
  const path = usePath();
  const route = routeOf(path, currentParameters());
  const stream = useStream(href('/api/view', route?.query ?? { view: 'frame' }), location.pathname);
  // When the user goes to another path, drop the previous page's data. When the user changes a filter on the same page,
  // keep showing the old data until the server sends new data.
  const frame = stream.page === location.pathname ? stream.frame : undefined;
  useRestoredScroll(frame?.data !== undefined);
  const context = stream.frame?.cluster.context;
  useEffect(() => {
    document.title = [route?.title, context, 'Perdure'].filter(Boolean).join(' · ');
  }, [route?.title, context]);
  const isStale = stream.isCut || stream.frame?.status.connection === 'disconnected';
  const known = stream.frame?.set;
  const row = known?.namespace === route?.set?.namespace && known?.name === route?.set?.name ? known : undefined;
  return (
    <>
      <TopBar stream={stream} route={route} />
      <main>
        {stream.refusal?.status === 401 ? (
          <>
            <h1>This browser is not signed in</h1>
            <p>Each link works once. Press Enter in the terminal where perdure ui runs, and open the new link.</p>
          </>
        ) : route === undefined ? (
          <>
            <h1>There is no such page</h1>
            <p>
              <a href="/">Show all StatefulSets</a>
            </p>
          </>
        ) : (
          <>
            <Caveats stream={stream} />
            <div class={isStale ? 'stale' : undefined}>
              {route.set ? (
                <SetHeading set={route.set} tab={route.tab} row={row} />
              ) : (
                <ClusterHeading route={route} frame={stream.frame} />
              )}
              <Content key={location.pathname} route={route} frame={frame} stream={stream} />
            </div>
          </>
        )}
      </main>
    </>
  );
}
