import colors from 'picocolors';
import type { Paint } from '../operations/why/print.ts';

/**
 * Prints a command's output. A terminal gets steps with check marks, and a log gets plain lines. With `-o json`, the
 * output is one JSON document.
 */
export interface Output {
  /** A completed step and its duration. */
  step(text: string, tookMs: number): void;
  /** One line of progress below a step. */
  line(text: string): void;
  /** A label and its value, aligned. */
  fact(label: string, value: string): void;
  warn(text: string): void;
  /** The machine-readable result; printed only with `-o json`. */
  result(value: unknown): void;
}

const LABEL_WIDTH = 10;

/** Creates the text output. Colours and check marks are used only on a terminal. */
function textOutput(write: (text: string) => void, terminal: boolean): Output {
  const paint = colors.createColors(terminal);
  return {
    step: (text, tookMs) =>
      write(
        terminal
          ? `${paint.green('✔')} ${text} ${paint.dim(`${Math.round(tookMs)} ms`)}\n`
          : `${text} (${Math.round(tookMs)} ms)\n`,
      ),
    line: (text) => write(`  ${text}\n`),
    fact: (label, value) => write(`  ${paint.dim(label.padEnd(LABEL_WIDTH))} ${value}\n`),
    warn: (text) => write(`${paint.yellow('!')} ${text}\n`),
    result: () => {},
  };
}

/** Prints nothing until the command ends, and then one JSON document. */
function jsonOutput(write: (text: string) => void): Output {
  const warnings: string[] = [];
  return {
    step: () => {},
    line: () => {},
    fact: () => {},
    warn: (text) => warnings.push(text),
    result: (value) =>
      write(`${JSON.stringify({ ...(value as object), ...(warnings.length > 0 ? { warnings } : {}) }, null, 2)}\n`),
  };
}

/** An error that the user can fix: printed without a stack, exit status 1. */
export class UserError extends Error {}

export type OutputFormat = 'text' | 'json';

/**
 * Writes to stdout. A background process (`up --detach`) sends the text to its parent command instead, for as long as
 * the parent is connected.
 */
function write(text: string): void {
  if (process.connected && process.send !== undefined) process.send({ print: text });
  else process.stdout.write(text);
}

/** Whether colours are allowed. NO_COLOR (no-color.org) and `TERM=dumb` turn them off. */
const mayPaint = (): boolean => !process.env.NO_COLOR && process.env.TERM !== 'dumb';

export function outputFor(format: OutputFormat): Output {
  const terminal = process.stdout.isTTY === true || process.env.PERDURE_TERMINAL === '1';
  return format === 'json' ? jsonOutput(write) : textOutput(write, terminal && mayPaint());
}

const NARROWEST = 60;
const WIDEST = 120;
/** Used when the output is not a terminal. */
const DEFAULT_WIDTH = 100;

/** The width and colours of the output. */
export function screenOf(): { readonly width: number; readonly paint: Paint } {
  const terminal = process.stdout.isTTY === true && mayPaint();
  const width = Math.min(WIDEST, Math.max(NARROWEST, process.stdout.columns ?? DEFAULT_WIDTH));
  return { width, paint: paintOf(terminal) };
}

function paintOf(terminal: boolean): Paint {
  const { bold, dim, green, yellow, red } = colors.createColors(terminal);
  return { bold, dim, good: green, warn: yellow, bad: red };
}

/** Replaces control characters, so that names and messages from a database cannot control the terminal. */
export const printable = (text: string): string => text.replace(/[^\P{Cc}\n\t]/gu, '?');
