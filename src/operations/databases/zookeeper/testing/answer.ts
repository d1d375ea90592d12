const framed = (...parts: readonly Buffer[]): Buffer => {
  const length = Buffer.alloc(4);
  length.writeInt32BE(Buffer.concat(parts).length);
  return Buffer.concat([length, ...parts]);
};

const config = (length: number, set: string): string =>
  Array.from({ length }, (_, n) => `server.${n}=${set}-${n}:2888:3888`).join('\n');

/** Fakes the output of observe.sh. `inZnode` and `inFile` are the voter counts in the config znode and config file. */
export function answerOf({
  mode = 'follower',
  zxid = '0x100000009',
  serves = true,
  inZnode = 3,
  inFile = 3,
  set = 'web',
}): string {
  const header = Buffer.alloc(16);
  const replies = [
    framed(Buffer.alloc(37)),
    framed(header),
    framed(header, framed(Buffer.from(config(inZnode, 'old')))),
  ];
  const encoded = serves ? Buffer.concat(replies).toString('base64') : '';
  return `Zookeeper version: 3.8.4-x\nZxid: ${zxid}\nMode: ${mode}\nReplies: ${encoded}\n${config(inFile, set)}\n`;
}
