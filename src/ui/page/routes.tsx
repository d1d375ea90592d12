import type { ComponentChildren } from 'preact';
import type { SetName, ViewName, Views } from '../../operations/index.ts';
import type { Frame } from '../protocol.ts';
import type { Parameters } from './address.ts';
import { BackupsView } from './views/backups.tsx';
import { ChecksView } from './views/checks.tsx';
import { MembersView, MemberView } from './views/members.tsx';
import { RolloutView } from './views/rollout.tsx';
import { SetsView } from './views/sets.tsx';
import { TimelineView } from './views/timeline.tsx';
import { TopologyView } from './views/topology.tsx';
import { WhatIfView } from './views/what-if.tsx';
import { WhyView } from './views/why.tsx';

export interface Route {
  readonly title: string;
  /**
   * The name of the selected tab. The tab is on a StatefulSet's page if `set` is given, and on the cluster's page
   * otherwise.
   */
  readonly tab: string;
  readonly set?: SetName | undefined;
  /** The view to stream, with its parameters. */
  readonly query: Parameters;
  /** Renders a frame of the streamed view. It is called only for frames that have data. */
  render(frame: Frame): ComponentChildren;
}

export const CLUSTER_TABS = {
  '': 'StatefulSets',
  topology: 'Topology',
  checks: 'Checks',
  backups: 'Backups',
  'what-if': 'What if',
};
export const SET_TABS = {
  '': 'Timeline',
  members: 'Members',
  rollout: 'Rollout',
  topology: 'Topology',
  why: 'Why',
  checks: 'Checks',
  backups: 'Backups',
  'what-if': 'What if',
};

const view = <Name extends ViewName>(
  name: Name,
  query: Parameters,
  render: (data: Views[Name][1], frame: Frame) => ComponentChildren,
): Pick<Route, 'query' | 'render'> => ({
  query: { view: name, ...query },
  render: (frame) => render(frame.data as Views[Name][1], frame),
});

/** Handles the tabs that appear on both a StatefulSet's page and the cluster's page. */
function sharedView(tab: string, set: SetName | undefined, given: Readonly<Record<string, string>>) {
  const scope = set ?? { namespace: given.namespace };
  const { node, zone } = given;
  switch (tab) {
    case 'topology':
      return view('topology', { ...scope, node, zone }, (data) => <TopologyView data={data} set={set} />);
    case 'checks':
      return view('checks', { ...scope }, (data) => <ChecksView data={data} set={set} />);
    case 'backups':
      return view('backups', { ...scope }, (data, { cluster }) => (
        <BackupsView data={data} set={set} cluster={cluster} />
      ));
    case 'what-if':
      return view('frame', { ...scope }, (_, frame) => <WhatIfView set={set} namespaces={frame.namespaces} />);
    default:
      return undefined;
  }
}

function setView(set: SetName, [tab = '', member]: readonly string[], given: Readonly<Record<string, string>>) {
  const { last: lastMs, from: fromMs, to: toMs, container, previous } = given;
  const range = { ...set, lastMs, fromMs, toMs };
  if (tab === '') return view('timeline', range, (data, frame) => <TimelineView {...data} set={set} row={frame.set} />);
  if (tab === 'members' && member !== undefined)
    return view('member', { ...range, member, container, previous }, (data) => (
      <MemberView {...data} set={set} name={member} />
    ));
  if (tab === 'members') return view('members', { ...set }, (data) => <MembersView data={data} set={set} />);
  if (tab === 'rollout') return view('rollout', { ...set }, (data) => <RolloutView data={data} set={set} />);
  if (tab === 'why') return view('why', { ...set, kind: 'StatefulSet' }, (data) => <WhyView data={data} />);
  return sharedView(tab, set, given);
}

/** Returns the route for a URL, or undefined if the URL matches no view. */
export function routeOf(path: readonly string[], given: Readonly<Record<string, string>>): Route | undefined {
  const [first = '', second, third, ...rest] = path;
  if (first === 'sets' && second !== undefined && third !== undefined) {
    const set = { namespace: second, name: third };
    const found = setView(set, rest, given);
    return found && { ...found, set, tab: rest[0] ?? '', title: `${second}/${third}` };
  }
  if (first === 'why' && third !== undefined) {
    const [namespace, name] = rest[0] === undefined ? [undefined, third] : [third, rest[0]];
    const found = view('why', { kind: second, namespace, name }, (data) => <WhyView data={data} />);
    return { ...found, tab: 'why', title: `${second} ${namespace === undefined ? '' : `${namespace}/`}${name}` };
  }
  const { namespace, search, page } = given;
  const found =
    first === ''
      ? view('sets', { namespace, search, page }, (data, frame) => <SetsView data={data} cluster={frame.cluster} />)
      : sharedView(first, undefined, given);
  return found && { ...found, tab: first, title: CLUSTER_TABS[first as keyof typeof CLUSTER_TABS] };
}
