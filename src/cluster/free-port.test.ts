import { expect, it } from 'vitest';
import { choosePort } from './free-port.ts';

it('says so where an address is not of this machine', async () => {
  await expect(choosePort('192.0.2.1', [])).rejects.toThrow('192.0.2.1 is not an address of this host');
});
