import { expect, it } from 'vitest';
import { noteStreamed } from './streamed-bytes.ts';

it('keeps dead chunks from piling up', () => {
  const before = process.memoryUsage().arrayBuffers;
  let most = 0;
  for (let chunk = 0; chunk < 2000; chunk++) {
    noteStreamed(Buffer.alloc(65_536).length);
    most = Math.max(most, process.memoryUsage().arrayBuffers - before);
  }
  expect(most).toBeLessThan(20 << 20);
});
