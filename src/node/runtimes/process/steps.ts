import { RuntimeError } from '../runtime.ts';

type Word = string | number;

/**
 * One instruction for the shim, the native helper that sets up and supervises containers (`native/`). A step has a name
 * and arguments. Its last argument may be a list. Three processes run the steps in turn:
 * 1. The shim runs the steps up to `fork`.
 * 2. Its child runs the steps up to `init`, which set up the container.
 * 3. The container's first process runs the rest.
 */
export type Step = readonly [name: string, ...words: (Word | readonly Word[])[]];

/** Encodes steps in the shim's input format. Throws RuntimeError for text with a NUL, which is the word separator. */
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
