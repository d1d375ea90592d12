import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { attemptWith } from './client-driver.ts';
import type { Peer, Session } from './driver.ts';
import { redisClient } from './redis/diagnosis/client.ts';

const ATTEMPT = { host: 'db', port: 1, user: 'app', password: 'a\\n $(b) %s\n', database: 'shop' };

/** Runs commands on this host, after the shell code `before`. */
const sessionWith = (before = '') =>
  ({
    async exec(_, [program, flag, script, ...args], { input }) {
      expect([script, ...args].join()).not.toContain('$(b)');
      return spawnSync(program, [flag, `${before}\n${script}`, ...args], { input, encoding: 'utf8' }).stdout;
    },
  }) as Session;

it('gives the client the exact password, on standard input', async () => {
  const script = `fail() { printf '[%s]' "$to_user" "$to_password" "$to_database"; return 2; }; report fail`;
  expect(await attemptWith([script], sessionWith(), {} as Peer, ATTEMPT)).toBe(`[app][${ATTEMPT.password}][shop]`);
});

it("makes one attempt on Redis, without the profile's own login", async () => {
  const fake = 'command() { :; }; timeout() { shift; echo "CALLED $*"; }';
  expect(await redisClient.attempt(sessionWith(fake), {} as Peer, ATTEMPT)).toBe(
    'CALLED redis-cli -p 1 --user app -h db PING',
  );
});
