/** Length and checksum of a stream. */
export interface Measured {
  readonly bytes: number;
  readonly sha256: string;
}

/**
 * The values that measure.sh has reported so far. That script wraps a command in the container, and reports the
 * command's exit status and the size and checksum of its data.
 */
export interface Receipt {
  readonly exit?: number;
  readonly copied?: boolean;
  readonly bytes?: number;
  readonly lines?: number;
  readonly sha256?: string;
  /** The name of a program that measure.sh needs but the container's image lacks. */
  readonly lacks?: string;
  /**
   * A second receipt, for a compressed transfer. If the container compresses, this describes the compressed stream. If
   * the container decompresses, this has only the decompressor's exit status.
   */
  readonly wire?: Receipt;
}

/** Adds one line of measure.sh's report to the receipt. The line's leading tag must already have been removed. */
export function withLine(receipt: Receipt, line: string): Receipt {
  const [name, first = '', second = ''] = line.trim().split(/\s+/);
  if (name === 'wire') return { ...receipt, wire: withLine(receipt.wire ?? {}, line.replace(name, '')) };
  if (name === 'exit') return { ...receipt, exit: Number(first) };
  if (name === 'copied') return { ...receipt, copied: true };
  if (name === 'size') return { ...receipt, lines: Number(first), bytes: Number(second) };
  if (name === 'sha256') return { ...receipt, sha256: first };
  return name === 'lacks' ? { ...receipt, lacks: first } : receipt;
}

export const isComplete = (receipt: Receipt): receipt is Receipt & Measured & { readonly lines: number } =>
  receipt.exit !== undefined && receipt.bytes !== undefined && receipt.sha256 !== undefined;

/** Why two ends of a transfer disagree; null if they agree. */
export function mismatch(sent: Measured, received: Measured): string | null {
  if (sent.bytes !== received.bytes) return `${sent.bytes} bytes were sent, but ${received.bytes} arrived`;
  return sent.sha256 === received.sha256 ? null : `SHA-256 mismatch in ${sent.bytes} bytes`;
}

/**
 * Encodes a script and its arguments for bootstrap.sh, which reads them from stdin in the container. The first line is
 * the number of words. Each word follows on its own line, with backslashes and line breaks escaped.
 */
export const encodeWords = (words: readonly string[]): string =>
  `${[words.length, ...words.map((word) => word.replaceAll('\\', '\\\\').replaceAll('\n', '\\n'))].join('\n')}\n`;
