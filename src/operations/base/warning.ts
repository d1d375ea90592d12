// What an operation may tell its user besides its result. A harm that it foresees has no kind here: the operation
// prevents it, or refuses with a risk ID before anything changes (`refuseUnlessAccepted` in custody/risks.ts).

/** A warning asks something of the reader, and does not change the exit status. */
export const WARNING_KINDS = {
  unfinished: 'The command has failed or was interrupted. The warning says in what state it left things.',
  'left-behind': 'An object that Perdure created remains, and you can delete it.',
  'next-step': 'You have a step to take. Your data and its clients are safe in the meantime.',
  fallback: 'The command took a slower way, or skipped an optional step. Its guarantee is the same.',
  guarded: 'Perdure keeps something, or will refuse a later step, because it may be the only copy of some data.',
  accepted: 'A risk that you have accepted applies to this run.',
} as const;

/** A harm that could only be known after the command had changed something. The exit status is 2. */
export const HARM_KINDS = {
  'lost-data': 'Some data is missing, or may be.',
  'exposed-data': 'Data or a credential is where others may read it.',
  'locked-out': 'Some clients cannot connect or log in.',
  'wrong-result': 'The result differs from what you asked for, or could not be confirmed.',
} as const;

/** The exit status of a command that has finished, but has found a harm. */
export const HARMED = 2;

export type WarningKind = keyof typeof WARNING_KINDS;
export type HarmKind = keyof typeof HARM_KINDS;

export const isHarm = (category: string | undefined): category is HarmKind =>
  category !== undefined && Object.hasOwn(HARM_KINDS, category);

/** A line of a plan. A `fact` says what the command will do, and asks nothing of the reader. */
export interface Note {
  readonly kind: 'fact' | Exclude<WarningKind, 'unfinished' | 'left-behind'>;
  readonly text: string;
}

export const noted = (kind: Note['kind'], texts: readonly string[]): readonly Note[] =>
  texts.map((text) => ({ kind, text }));

export const textsOf = (notes: readonly Note[]): readonly string[] => [...new Set(notes.map(({ text }) => text))];
