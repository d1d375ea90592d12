import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';

/** What a slim Debian image has, as far as a script is likely to use it. */
const GNU_PROGRAMS =
  `awk base64 basename bash cat chgrp chmod chown cksum cmp comm cp cut date dd df diff dirname du echo
  env expr false find getent grep gunzip gzip head hostname id install ln ls md5sum mkdir mkfifo mktemp mv nice nohup od
  paste printenv printf readlink realpath rm rmdir sed seq setpriv setsid sh sha1sum sha256sum sleep sort split stat sync
  tac tail tar tee test timeout touch tr true truncate uname uniq wc whoami xargs`.split(/\s+/);

const GOSU = {
  // biome-ignore lint/suspicious/noTemplateCurlyInString: a shell variable
  gnu: '#!/bin/sh\nuser=${1%:*}; shift\nexec setpriv --reuid "$user" --regid "$user" --clear-groups -- "$@"\n',
  busybox: `#!/bin/sh\nuser=$(grep -E "^\${1%:*}:|:x:\${1%:*}:" /etc/passwd | cut -d: -f1); shift\nexec su -p -s /bin/sh "$user" -c 'exec "$@"' -- sh "$@"\n`,
};

const onHost = (name: string) => ['/usr/bin', '/bin'].map((directory) => join(directory, name)).find(existsSync);
export const hasBusybox = onHost('busybox') !== undefined;

/** The files of an image, assembled in a temporary directory. Nothing else of the host is visible in its containers. */
export class RootFilesystem {
  readonly path = mkdtempSync(join(tmpdir(), 'perdure-image-'));

  /** `user` has uid 999, as in the official images. */
  constructor(userland: 'gnu' | 'busybox', user: string) {
    chmodSync(this.path, 0o755);
    for (const directory of ['/tmp', '/run']) this.directory(directory, 0o1777);
    this.directory('/var');
    symlinkSync('../run', join(this.path, 'var/run'));
    this.write('/etc/passwd', `root:x:0:0::/root:/bin/sh\n${user}:x:999:999::/home/${user}:/bin/sh\n`);
    this.write('/etc/group', `root:x:0:\n${user}:x:999:\n`);
    this.write('/usr/local/bin/gosu', GOSU[userland], 0o755);
    const programs = userland === 'gnu' ? GNU_PROGRAMS : ['busybox'];
    this.addBinaries(programs.map(onHost), '/bin');
    if (userland === 'gnu') return;
    for (const applet of execFileSync(onHost('busybox'), ['--list'], { encoding: 'utf8' }).trim().split('\n'))
      if (applet !== 'busybox') symlinkSync('busybox', join(this.path, 'bin', applet));
  }

  directory(path: string, mode = 0o755): void {
    mkdirSync(join(this.path, path), { recursive: true });
    chmodSync(join(this.path, path), mode);
  }

  write(path: string, content: string | Buffer, mode = 0o644): void {
    mkdirSync(dirname(join(this.path, path)), { recursive: true });
    writeFileSync(join(this.path, path), content, { mode });
  }

  /** Copies binaries and their shared libraries. Libraries below `prefix` go to /usr/local/lib. */
  addBinaries(binaries: readonly string[], directory: string, prefix?: string): void {
    for (const binary of binaries) this.#copy(binary, join(directory, basename(binary)));
    this.addLibrariesOf(binaries, prefix);
  }

  addLibrariesOf(binaries: readonly string[], prefix?: string): void {
    const { stdout } = spawnSync('ldd', binaries, { encoding: 'utf8' });
    for (const library of new Set(stdout.match(/\/\S+(?= \(0x)/g)))
      this.#copy(library, prefix && library.startsWith(prefix) ? `/usr/local/lib/${basename(library)}` : library);
  }

  remove(): void {
    rmSync(this.path, { recursive: true, force: true });
  }

  #copy(from: string, to: string): void {
    mkdirSync(dirname(join(this.path, to)), { recursive: true });
    copyFileSync(from, join(this.path, to));
  }
}
