import { posix } from 'node:path';
import type { Rescue } from '../../restart/driver.ts';
import { shell } from '../../shell/script.ts';
import { redisBackup } from '../backup.ts';
import LOAD from '../load.sh?raw' with { type: 'text' };
import { LOGIN } from '../login.ts';
import RESCUE from './rescue.sh?raw' with { type: 'text' };

const FILES = `for name in dbfilename appendonly appendfilename appenddirname; do cli CONFIG GET $name | sed -n 2p | grep . || echo; done`;

/** Given an append-only file without a directory, Redis 7 moves it into a new one. */
const INSTALL = `set -e; cd "$2"; chown "$(stat -c %u:%g .)" "$1"/* 2>/dev/null || :
mv "$1/rdb" "./$3"
if [ "$4" = yes ]; then [ -z "$6" ] || rm -rf "./$6"; mv "$1/aof" "./$5"; fi
rm -rf "$1"; sync`;

export const rescue: Rescue = {
  layout: shell([...LOGIN, FILES]),
  save: (seconds) => shell([...LOGIN, RESCUE], `${seconds}`, ...redisBackup.save),
  // The owner is set when the files are installed.
  receive: (staging) => shell(['set -e; rdb=$1/rdb aof=$1/aof aofDirectory=$1/none; own() { :; }', LOAD], staging),
  install(staging, directory, layout) {
    const [dump = '', appends = '', log = '', folder = ''] = layout.split('\n');
    if (dump === '' || [dump, log, folder].some((name) => name !== posix.basename(name) || /^\.\.?$/.test(name)))
      throw new Error('the names of its data files cannot be read');
    return shell([INSTALL], staging, directory, dump, appends, log, folder);
  },
};
