/**
 * A POSIX pax extended header, which applies to the next entry in the archive. The vendor records for sparse files
 * (GNU.sparse) and extended attributes (SCHILY.xattr) are supported too.
 */
export interface Pax {
  readonly fields: Map<string, string>;
  readonly attributes: [name: string, value: Buffer][];
  /** The offsets and lengths of a sparse file, if they are given as separate records. */
  readonly map: number[];
}

export const noPax = (): Pax => ({ fields: new Map(), attributes: [], map: [] });

const ATTRIBUTE = /^(?:SCHILY|LIBARCHIVE)\.xattr\.(.+)$/s;

/** Parses a sequence of `<length> <key>=<value>\n` records. Throws on anything else. */
export function readPax(data: Buffer, into: Pax): void {
  for (let at = 0; at < data.length; ) {
    const space = data.indexOf(0x20, at);
    const length = space < 0 || space - at > 10 ? Number.NaN : Number(data.toString('latin1', at, space));
    const equals = data.indexOf(0x3d, space);
    const end = at + length;
    if (!(length > 0 && end <= data.length && equals > 0 && equals < end && data[end - 1] === 0x0a))
      throw new Error('the archive is damaged: an extended header is invalid');
    const key = data.toString('latin1', space + 1, equals);
    const value = data.subarray(equals + 1, end - 1);
    const attribute = ATTRIBUTE.exec(key);
    // Take extended attributes only from SCHILY.xattr records, the format of the `star` archiver. LIBARCHIVE.xattr
    // records repeat the same attributes in base64.
    if (attribute !== null && key.startsWith('S')) into.attributes.push([attribute[1]!, Buffer.from(value)]);
    else if (key === 'GNU.sparse.offset' || key === 'GNU.sparse.numbytes')
      into.map.push(Number(value.toString('latin1')));
    else if (attribute === null) into.fields.set(key, value.toString('latin1'));
    at = end;
  }
}
