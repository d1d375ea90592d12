import { compareText } from '../../../base/json.ts';
import { objectKey } from '../../../client/meta.ts';
import { unusable } from '../../base/facts/node-facts.ts';
import type { Node } from '../../base/observed.ts';
import { World } from '../../base/world.ts';
import { missingSets } from '../../why/causes/unfinished-operation.ts';
import { analyse } from '../../why/explain.ts';
import { diagnosisOf, rankOf } from '../rows.ts';
import { observedIn } from '../set-table.ts';
import type { NodeAlert, SetsView, Views } from '../types.ts';
import type { ViewContext } from './context.ts';
import { observedAround } from './why.ts';

const PAGE_SIZE = 50;
const MAX_NODES = 5;
const NODE_EVERY_MS = 2000;

function nodeAlert(node: Node, context: ViewContext): NodeAlert {
  const subject = { kind: 'Node', namespace: '', name: node.metadata.name ?? '' } as const;
  const load = async () => {
    const observed = observedAround(subject, context);
    return diagnosisOf(analyse(subject, new World(observed, context.clock.now())).findings, observed.unseen);
  };
  const diagnosis = context.cache.isComplete
    ? context.poll(`node/${subject.name}`, { everyMs: NODE_EVERY_MS, load })
    : undefined;
  return { name: subject.name, condition: unusable(node)!, health: 'unknown', ...diagnosis };
}

/**
 * Builds one page of the StatefulSet list, least healthy first. Also lists the unreachable, not ready or cordoned nodes
 * that still have pods.
 */
export function setsView({ namespace, search = '', page = 1 }: Views['sets'][0], context: ViewContext): SetsView {
  const { table, cache } = context;
  const text = search.trim().toLowerCase();
  const matching = table
    .rows()
    .filter((row) => (namespace ?? row.namespace) === row.namespace)
    .filter((row) => text === '' || objectKey(row.namespace, row.name).includes(text))
    .map((row) => ({ row, rank: rankOf(row) }))
    .sort(
      (a, b) => a.rank - b.rank || compareText(a.row.namespace, b.row.namespace) || compareText(a.row.name, b.row.name),
    );
  const counts = { blocked: 0, waiting: 0, warned: 0, fine: 0, unconfirmed: 0, unknown: 0 };
  for (const { row } of matching) counts[row.health]++;
  const pages = Math.max(1, Math.ceil(matching.length / PAGE_SIZE));
  const current = Math.min(Math.max(1, Math.floor(page)), pages);
  const order = matching
    .slice((current - 1) * PAGE_SIZE, current * PAGE_SIZE)
    .map(({ row }) => objectKey(row.namespace, row.name));
  const hasPods = ({ metadata }: Node): boolean =>
    cache.lists.pods
      .under('node', metadata.name ?? '')
      .some((pod) => (namespace ?? pod.metadata.namespace) === pod.metadata.namespace);
  const nodes = cache.lists.nodes.all<Node>().filter((node) => unusable(node) !== null && hasPods(node));
  const journals = cache.lists.journals.all(namespace);
  const withJournal = [...new Set(journals.map(({ metadata }) => metadata.namespace ?? ''))];
  const missing =
    cache.isComplete && journals.length > 0
      ? missingSets(new World(observedIn(withJournal, context), context.clock.now()))
      : [];
  return {
    ...(missing.length > 0 && { unfinished: missing.map(({ says }) => says) }),
    ...{ counts, total: matching.length, page: current, pages, order },
    rows: Object.fromEntries(order.map((key) => [key, table.shown(key)!])),
    nodes: nodes.slice(0, MAX_NODES).map((node) => nodeAlert(node, context)),
    moreNodes: Math.max(0, nodes.length - MAX_NODES),
  };
}
