import { expect, it } from 'vitest';
import { ImageSource } from './image-source.ts';

it('names a stored image that differs from a missing one only in its registry', async () => {
  const catalog = { find: () => null, missing: (_: unknown, namesake?: string) => new Error(`namesake: ${namesake}`) };
  const store = { find: () => null, list: () => [{ name: 'localhost/preorders:1' }, { name: 'localhost/orders:1' }] };
  const source = new ImageSource(catalog as never, store as never, null);
  await expect(source.resolve('orders:1', 'IfNotPresent')).rejects.toThrow('namesake: localhost/orders:1');
});
