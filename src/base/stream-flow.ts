/** Why a stream would stand still from now on. */
export const HELD_BY = {
  source: 'its source sends nothing',
  destination: 'its destination takes nothing',
} as const;

export interface Flow {
  readonly bytes: number;
  /** Absent once the stream has ended. */
  readonly heldBy?: string;
}

/** Passes a stream through, and reports how much has passed whenever it begins to wait for its other end. */
export async function* observeFlow(
  content: AsyncIterable<Buffer>,
  onFlow: (flow: Flow) => void,
): AsyncGenerator<Buffer> {
  let bytes = 0;
  for await (const chunk of content) {
    bytes += chunk.length;
    onFlow({ bytes, heldBy: HELD_BY.destination });
    yield chunk;
    onFlow({ bytes, heldBy: HELD_BY.source });
  }
  if (bytes > 0) onFlow({ bytes });
}
