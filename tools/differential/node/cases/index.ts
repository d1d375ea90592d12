import type { Case } from '../case.ts';
import { FILES } from './files.ts';
import { LIFECYCLE } from './lifecycle.ts';
import { NAMES } from './names.ts';
import { PROCESSES } from './processes.ts';

export const CASES: readonly Case[] = [...PROCESSES, ...LIFECYCLE, ...NAMES, ...FILES];
