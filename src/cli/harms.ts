// The harms that this process has found. They set its exit status, and go into its report file.
import { HARMED } from '../operations/base/warning.ts';

const found = new Set<string>();

export function recordHarm(message: string): void {
  found.add(message);
  process.exitCode ||= HARMED;
}

export const foundHarms = (): readonly string[] => [...found];
