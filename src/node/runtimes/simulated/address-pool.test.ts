import { expect, it } from 'vitest';
import { AddressPool } from './address-pool.ts';

it('has an address of its own for each of 150,000 pods', () => {
  const pool = new AddressPool();
  const taken = new Set(Array.from({ length: 150_000 }, () => pool.take()));
  expect(taken.size).toBe(150_000);
  expect([...taken][0]).toBe('10.244.0.1');
  expect(taken.has('10.245.255.255')).toBe(true);
  expect([...taken].every((address) => /^10\.24[4-7]\./.test(address))).toBe(true);
});

it('gives an address again only when it has no others, and says so when it has none', () => {
  const pool = new AddressPool('10.0.0.0/29');
  const all = Array.from({ length: 6 }, () => pool.take());
  expect(() => pool.take()).toThrow('exhausted');
  pool.give(all[3]!);
  expect(pool.take()).toBe(all[3]);
});
