import { Command } from 'commander';
import { expect, it } from 'vitest';
import { candidatesFor, registerCompletion } from './completion.ts';
import { registerImage } from './image.ts';
import { registerRestore } from './restore.ts';

const program = new Command('perdure');
for (const register of [registerImage, registerRestore, registerCompletion]) register(program);

it.for([
  ['re', ['restore']],
  ['image l', ['load', 'list']],
  ['restore /backups/db --te', ['--test', '--test-in']],
  ['restore -o ', ['text', 'json']],
  ['restore --key-file ', []],
  ['completion ', ['bash', 'zsh', 'fish']],
] as const)('completes "%s"', ([line, candidates]) => {
  expect(candidatesFor(program, line.split(' '))).toEqual(candidates);
});
