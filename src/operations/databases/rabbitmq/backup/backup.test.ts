import { expect, it } from 'vitest';
import { countsOf, lostQueueTypes, restorable } from './definitions.ts';
import { whyNotOneCluster } from './views.ts';

const KINDS =
  'users vhosts permissions topic_permissions parameters global_parameters policies queues exchanges bindings';
const having = (some: object) => ({ ...Object.fromEntries(KINDS.split(' ').map((kind) => [kind, []])), ...some });

it("restores neither links, nor the cluster's ID, nor queues that the server named", () => {
  const all = having({
    parameters: ['shovel', 'federation-upstream', 'vhost-limits'].map((component) => ({ component })),
    global_parameters: [{ name: 'internal_cluster_id' }],
    queues: [{ vhost: '/', name: 'amq.gen-1' }],
    exchanges: [{ vhost: '/', name: 'link', type: 'x-federation-upstream' }],
    bindings: [
      { vhost: '/', source: 'amq.topic', destination_type: 'exchange', destination: 'link' },
      { source: 'amq.topic', vhost: '/', destination_type: 'queue', destination: 'amq.gen-1' },
    ],
  });
  expect(restorable(all)).toEqual(having({ parameters: [{ component: 'vhost-limits' }] }));
});

it('notices a changed object, and ignores an added one', () => {
  const queue = { vhost: '/', name: 'a', type: 'quorum', arguments: {} };
  const counts = (...queues: object[]) => countsOf(having({ queues }), having({ queues: [queue] }));
  expect(counts({ ...queue, name: 'b' }, queue)).toEqual(counts(queue));
  expect(counts({ ...queue, type: 'classic' })).not.toEqual(counts(queue));
});

it.each([
  ['ab', 'ab', undefined],
  ['b', 'b', expect.stringContaining('not in the same cluster')],
  ['abc', 'ab', expect.stringContaining('c is down')],
  ['abc', 'abc', expect.stringContaining('not a pod')],
])('judges two pods that list %s, of which %s run', (members, running, expected) => {
  expect(whyNotOneCluster([...'ab'].map((node) => ({ node, members: [...members], running: [...running] })))).toEqual(
    expected,
  );
});

it('imports no "undefined" as a default queue type, and notices a type that was not imported', () => {
  const typed = (type?: string) => having({ vhosts: [{ name: '/', metadata: { default_queue_type: type } }] });
  expect(restorable(typed('undefined'))).toEqual(typed());
  const lost = [undefined, 'classic', 'quorum'].map((type) => lostQueueTypes(typed('classic'), typed(type)));
  expect(lost).toEqual([[], [], ['quorum in /']]);
});
