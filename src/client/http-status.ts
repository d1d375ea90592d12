import type { IncomingMessage } from 'node:http';
import { type Status, StatusError } from '../schema/status.ts';

export async function readText(response: IncomingMessage, onChunk?: () => void): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of response) {
    chunks.push(chunk as Buffer);
    onChunk?.();
  }
  return Buffer.concat(chunks).toString('utf8');
}

/** The error that a response body describes. */
export function toError(code: number, text: string): StatusError {
  try {
    const status = JSON.parse(text) as Status;
    if (status.kind === 'Status')
      return new StatusError(status.code ?? code, status.reason ?? '', status.message ?? '', status.details);
  } catch {
    // Not JSON: a proxy in between answered.
  }
  return new StatusError(code, '', text === '' ? `the server responded with ${code}` : text.slice(0, 500));
}
