import { expect, it } from 'vitest';
import { contextOf } from '../../base/context.ts';
import { checkOtherServers } from '../restore/side-effects.ts';
import { withOtherServers } from './other-servers.ts';

function surveyed(error: string, readOnly = false) {
  const containers = ['main', 'side'].map((name) => ({
    name,
    image: name,
    volumeMounts: [{ name: 'data', readOnly }],
  }));
  const pod = { metadata: {}, spec: { containers, volumes: [{ name: 'data', persistentVolumeClaim: {} }] } };
  const context = contextOf({
    client: { exec: ({ command }) => Promise.reject(new Error(error.replace('PROGRAM', command[0]))) },
  });
  const source = { profile: { name: 'redis' }, leader: { pod } };
  return withOtherServers(context, source, containers[0], { others: [], missing: [], altered: [] });
}
const restoring =
  ({ missing }) =>
  () =>
    checkOtherServers({ status: { inventory: { notSaved: missing } } });

it('does not take a sidecar that cannot be examined for one without a server', async () => {
  const survey = await surveyed('container not running');
  expect(survey.altered).toEqual([expect.stringContaining('container side')]);
  expect(restoring(survey)).toThrow('--accept other-server');
});

it('lists a sidecar without a shell as not saved, if it can write to a claim', async () => {
  const error = 'exec: "PROGRAM": executable file not found in $PATH';
  const survey = await surveyed(error);
  expect(survey).toMatchObject({ altered: [], missing: [{ name: expect.stringContaining('container side') }] });
  expect(restoring(survey)).not.toThrow();
  expect((await surveyed(error, true)).missing).toEqual([]);
});
