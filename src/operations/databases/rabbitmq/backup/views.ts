// Whether the pods of a StatefulSet are exactly the nodes of one cluster.

/** What one node knows of its cluster. */
interface View {
  readonly node: string;
  readonly members: readonly string[];
  readonly running: readonly string[];
}

export const VIEW = `rabbit:is_running() orelse error(rabbit_is_not_running),
io:format("~nPERDURE ~s~n", [rabbit_json:encode(#{node => node(), members => rabbit_nodes:list_members(), running => rabbit_nodes:list_running()})]).`;

export function viewIn(output: string): View {
  const json = /^PERDURE (.+)$/m.exec(output)?.[1];
  if (json === undefined) throw new Error('rabbitmqctl eval printed no result');
  return JSON.parse(json);
}

/**
 * Checks that the pods form one cluster in which every node is running. Returns the problem, or undefined if there is
 * none. A complete export needs such a cluster: the queues of a stopped node would be omitted, and a partitioned node
 * has outdated definitions.
 */
export function whyNotOneCluster(views: readonly View[]): string | undefined {
  const nodes = views.map(({ node }) => node);
  if (new Set(nodes).size < nodes.length) return 'several pods have the same node name, so they are not one cluster';
  for (const { node, members, running } of views) {
    const apart = nodes.find((each) => !members.includes(each));
    if (apart !== undefined) return `${node} and ${apart} are not in the same cluster`;
    const down = members.find((each) => !running.includes(each));
    if (down !== undefined) return `${down} is down or cut off from ${node}, so the definitions could be incomplete`;
    const outsider = members.find((each) => !nodes.includes(each));
    if (outsider !== undefined) return `the cluster includes ${outsider}, which is not a pod of this StatefulSet`;
  }
  return undefined;
}
