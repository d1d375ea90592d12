import { RuntimeError } from '../runtime.ts';

type Word = string | number;

/**
 * What the shim (`native/`) does next: the name of a step, its words, and at the end a list where the step has one. Steps
 * before `fork` are the shim's own; those before `init` build the container from outside; the rest is done by its first process.
 */
export type Step = readonly [name: string, ...words: (Word | readonly Word[])[]];

/** One configuration as the shim reads it. Throws RuntimeError for text with a NUL, which would be read as several words. */
export function encodeSteps(steps: readonly Step[]): Buffer {
  const words: string[] = [];
  const add = (word: Word, step: string): void => {
    const text = String(word);
    if (text.includes('\0')) {
      const shown = JSON.stringify(text.length > 60 ? `${text.slice(0, 60)}…` : text);
      throw new RuntimeError(
        'CreateContainerError',
        `${step}: ${shown} contains a NUL character, which cannot be passed to a process`,
      );
    }
    words.push(text);
  };
  for (const [name, ...rest] of steps) {
    words.push(name);
    for (const word of rest) {
      if (typeof word !== 'object') {
        add(word, name);
        continue;
      }
      words.push(String(word.length));
      for (const one of word) add(one, name);
    }
  }
  const body = Buffer.from(`${words.join('\0')}\0`);
  const head = Buffer.alloc(4);
  head.writeUInt32LE(body.length);
  return Buffer.concat([head, body]);
}
