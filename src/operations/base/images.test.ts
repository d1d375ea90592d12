import { expect, it } from 'vitest';
import { IMAGES, qualifiedBase } from './images.ts';

it('names the registry and tag of every default image, and of the one in the README', () => {
  for (const image of [...Object.values(IMAGES), qualifiedBase('node:22-slim')])
    expect(image).toMatch(/^docker\.io\/\w+\/\w+:\d/);
});

it.each(['node:5000/base', 'nodejs:22', 'team/node:22'])('leaves %s as it is', (image) => {
  expect(qualifiedBase(image)).toBe(image);
});
