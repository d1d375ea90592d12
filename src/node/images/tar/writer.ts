/**
 * A file, directory or symbolic link to write to an archive. A `name` that ends in a slash makes the entry a directory.
 */
export interface ArchiveEntry {
  readonly name: string;
  readonly data?: Buffer;
  readonly isExecutable?: boolean;
  /** If set, the entry is a symbolic link to this path. */
  readonly target?: string;
}

const BLOCK = 512;
const [NAME_BYTES, PREFIX_BYTES] = [100, 155];

/** Returns the ustar header's prefix and name fields for a path. A long path is split in two at a slash. */
function splitName(name: string): readonly [prefix: string, rest: string] {
  if (Buffer.byteLength(name) <= NAME_BYTES) return ['', name];
  for (const { index } of name.matchAll(/\/(?!$)/g)) {
    const [prefix, rest] = [name.slice(0, index), name.slice(index + 1)];
    if (Buffer.byteLength(prefix) <= PREFIX_BYTES && Buffer.byteLength(rest) <= NAME_BYTES) return [prefix, rest];
  }
  throw new Error(`the path ${name} is too long for a tar archive`);
}

function headerOf({ name, data, isExecutable, target }: ArchiveEntry): Buffer {
  const header = Buffer.alloc(BLOCK);
  const octal = (value: number, offset: number, digits: number): number =>
    header.write(value.toString(8).padStart(digits, '0'), offset);
  const type = target !== undefined ? '2' : name.endsWith('/') ? '5' : '0';
  const [prefix, rest] = splitName(name);
  header.write(rest, 0);
  octal(type !== '0' || isExecutable ? 0o755 : 0o644, 100, 7);
  octal(0, 108, 7);
  octal(0, 116, 7);
  octal(data?.length ?? 0, 124, 11);
  octal(0, 136, 11);
  header.write(`        ${type}${target ?? ''}`, 148);
  header.write('ustar\x0000', 257);
  header.write(prefix, 345);
  const checksum = header.reduce((sum, byte) => sum + byte, 0);
  header.write(`${checksum.toString(8).padStart(6, '0')}\0`, 148);
  return header;
}

/**
 * Builds a ustar archive (POSIX.1-1988). All entries belong to root and are dated 1970, so that the same input always
 * produces the same bytes.
 */
export function writeTar(entries: readonly ArchiveEntry[]): Buffer {
  const blocks = entries.flatMap((entry) => {
    const { data = Buffer.alloc(0) } = entry;
    return [headerOf(entry), data, Buffer.alloc(-data.length & (BLOCK - 1))];
  });
  return Buffer.concat([...blocks, Buffer.alloc(2 * BLOCK)]);
}
