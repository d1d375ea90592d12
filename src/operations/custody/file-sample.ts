// A sample of a volume's files stands in for the identity of a workload that reports none. A workload that starts again
// on an emptied volume may create files of the same names, but not with the same times.
import { shell } from '../databases/shell/script.ts';
import SCRIPT from './file-sample.sh?raw' with { type: 'text' };

/** For each path, the file's modification time and birth time. */
export type FileSample = Readonly<Record<string, readonly [modified: string, born: string]>>;

const MAX_FILES = 32;
const MAX_PATH = 200;

export const sampleCommand = (mounts: readonly string[]): readonly string[] => shell([SCRIPT], 'sample', ...mounts);
export const statCommand = (sample: FileSample): readonly string[] => shell([SCRIPT], 'stat', ...Object.keys(sample));

/** Parses the output of either command, and keeps an even selection of the files. */
export function sampleIn(printed: string): FileSample {
  const files = [...printed.matchAll(/^(\S+) (\S+) (\/.*)$/gm)].filter(([, , , path = '']) => path.length <= MAX_PATH);
  const stride = Math.ceil(files.length / MAX_FILES);
  const chosen = files.filter((_, index) => index % stride === 0);
  return Object.fromEntries(chosen.map(([, modified = '', born = '', path = '']) => [path, [modified, born] as const]));
}

/** Whether more than half of the sampled files are still the same files: unchanged, or changed in place. */
export function hasMostOf(sample: FileSample, now: FileSample): boolean {
  const files = Object.entries(sample);
  const kept = files.filter(
    ([path, [modified, born]]) => now[path]?.[0] === modified || (Number(born) > 0 && now[path]?.[1] === born),
  );
  return files.length === 0 || kept.length * 2 > files.length;
}
