import { expect, it } from 'vitest';
import { settings } from './settings.ts';

it.each([
  [{ fsGroup: 999 }, 1],
  [{ fsGroup: 999, fsGroupChangePolicy: 'OnRootMismatch' }, 0],
  [{}, 0],
])('judges a new private key in the data directory under %j', async (securityContext, count) => {
  const { dangers } = await settings.judge('?key\n', 'db-0', async () => JSON.stringify({ securityContext }));
  expect(dangers).toHaveLength(count);
});
