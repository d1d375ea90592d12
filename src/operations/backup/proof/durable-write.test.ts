import { expect, it } from 'vitest';
import { outcomeOfWrite, outcomeWithoutWrite } from './durable-write.ts';

it.for([
  ['detail\tsynced\n', 'passed'],
  ['detail\tsynced\nfailed\tno space\n', 'failed'],
  ['', 'unknown'],
])('reads %j as %s', ([printed, result]) => {
  expect(outcomeOfWrite(printed).result).toBe(result);
});

it.for([
  [true, 'passed', 'passed'],
  [true, 'unknown', 'skipped'],
  [true, undefined, 'skipped'],
  [false, 'passed', 'skipped'],
])('counts a load as a write only if the server made it and it was read back: %s, %s', ([
  byServer,
  contents,
  result,
]) => {
  expect(outcomeWithoutWrite(byServer, contents && { result: contents, detail: '' }).result).toBe(result);
});
