import { expect, it } from 'vitest';
import type { Client, ListOptions, Target } from '../../client/client.ts';
import { StatusError } from '../../schema/status.ts';
import { node, pod } from '../base/testing/objects.ts';
import { observe } from './observe.ts';

/** Serves lists from a table. Other lists are empty. */
function lists(
  answers: Readonly<Record<string, (target: Target, options: ListOptions) => { items: object[]; continue?: string }>>,
) {
  const requests: string[] = [];
  const client = {
    list: async (target: Target, options: ListOptions) => {
      requests.push(`${target.namespace ?? '*'} ${target.resource} ${options.fieldSelector ?? ''}`.trim());
      return { resourceVersion: '1', items: [], ...answers[target.resource]?.(target, options) };
    },
  };
  return { requests, client: client as unknown as Client };
}

it('continues without the lists it may not read, and records them', async () => {
  const { client } = lists({
    pods: () => ({ items: [pod(0)] }),
    nodes: () => {
      throw new StatusError(403, 'Forbidden', 'nodes is forbidden');
    },
    endpointslices: () => {
      throw new StatusError(404, 'NotFound', 'not found');
    },
  });
  const observed = await observe(client, { kind: 'StatefulSet', namespace: 'shop', name: 'web' });
  expect(observed.pods).toHaveLength(1);
  expect(observed.unseen).toEqual({
    nodes: 'forbidden',
    endpointSlices: 'not served by this cluster',
  });
});

it('throws when the server is unreachable', async () => {
  const { client } = lists({
    pods: () => {
      throw new Error('connect ECONNREFUSED');
    },
  });
  await expect(observe(client, { kind: 'Pod', namespace: 'shop', name: 'web-0' })).rejects.toThrow('ECONNREFUSED');
});

it('follows continue tokens', async () => {
  const { client } = lists({
    pods: (_, options) =>
      options.continue === undefined ? { items: [pod(0)], continue: 'more' } : { items: [pod(1)] },
  });
  const { pods } = await observe(client, { kind: 'Pod', namespace: 'shop', name: 'web-0' });
  expect(pods.map(({ metadata }) => metadata.name)).toEqual(['web-0', 'web-1']);
});

it('reads only the namespaces of a node’s pods', async () => {
  const { client, requests } = lists({
    pods: ({ namespace }) => ({ items: namespace === undefined || namespace === 'shop' ? [pod(0)] : [] }),
    nodes: () => ({ items: [node('n0')] }),
  });
  const observed = await observe(client, { kind: 'Node', namespace: '', name: 'n0' });
  expect(observed.pods).toHaveLength(1);
  expect(requests.filter((each) => each.includes(' pods'))).toEqual(['* pods spec.nodeName=n0', 'shop pods']);
});
