// fsck puts the files that it recovers into lost+found. A copy replaces a volume only if that directory could be read.
import type { Mover } from './mover.ts';

const INSPECT = `[ -e "$2/lost+found" ] || exit 0
if ! names=$(ls -A "$2/lost+found" 2>/dev/null); then echo unreadable; elif [ -n "$names" ]; then echo files; fi`;

/** What a mover finds in the lost+found of the volume at `path`. */
export async function lostAndFound(mover: Mover, path: string): Promise<'empty' | 'files' | 'unreadable'> {
  const printed = (await mover.text(['sh', '-c', INSPECT, 'sh', 'recovered', path])).trim();
  if (printed === '') return 'empty';
  return printed === 'unreadable' ? printed : 'files';
}

export const unreadableText = (claim: string): string =>
  `a mover may not read lost+found on claim ${claim}, so any files there are not copied. Setting securityContext.fsGroup in the pod template makes it readable`;
