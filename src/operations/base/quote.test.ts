import { describe, expect, it } from 'vitest';
import { quoter } from './quote.ts';
import { container, healthy, pod } from './testing/objects.ts';

const quote = quoter(healthy());

describe('quoter', () => {
  it.each([
    ['postgres://app:hunter2@db:5432/shop', 'postgres://app:***@db:5432/shop'],
    ['redis://:p@ss@cache:6379', 'redis://:***@cache:6379'],
    ['host=db password=hunter2 user=app', 'host=db password=*** user=app'],
    ['PGPASSWORD="two words" psql', 'PGPASSWORD=*** psql'],
    ['{"api_key": "abc", "user": "app"}', '{"api_key": ***, "user": "app"}'],
    ['{"msg":"{\\"password\\":\\"abc\\"}"}', '{"msg":"{\\"password\\":***}"}'],
    ['AWS_SECRET_ACCESS_KEY=abc/def', 'AWS_SECRET_ACCESS_KEY=***'],
    ['GET /v1?token=abc&page=2', 'GET /v1?token=***&page=2'],
    ['Authorization: Basic YTpi', 'Authorization: Basic ***'],
    ['redis-server --requirepass hunter2', 'redis-server --requirepass ***'],
    ['redis-cli -h db -a hunter2 ping', 'redis-cli -h db -a *** ping'],
    ['mysqladmin -uroot -phunter2 ping', 'mysqladmin -uroot -p*** ping'],
    ["ALTER ROLE app PASSWORD 'hunter2'", 'ALTER ROLE app PASSWORD ***'],
    ['got eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJ4In0.c2ln', 'got ***'],
    [
      '-----BEGIN EC PRIVATE KEY-----\nMHcC\n-----END EC PRIVATE KEY-----',
      '-----BEGIN EC PRIVATE KEY-----***-----END EC PRIVATE KEY-----',
    ],
  ])('masks %s', (text, masked) => {
    expect(quote(text)).toBe(masked);
  });

  it.each([
    'FATAL:  password authentication failed for user "app"',
    "Access denied for user 'app' (using password: YES)",
    'secret "db-tls" not found',
    'open /etc/secret: no such file or directory',
    'failed to fetch token: permission denied',
    'Get "http://10.0.0.1:8080/up": connection refused',
  ])('leaves %s alone', (text) => {
    expect(quote(text)).toBe(text);
  });

  it('masks the values of Secrets in their usual encodings, and short ones only as words', () => {
    const withSecrets = quoter({ ...healthy(), secretValues: ['s3/cr3t pass\n', 'blue', '1', 'postgres'] });
    expect(withSecrets('xs3/cr3t passx s3%2Fcr3t%20pass czMvY3IzdCBwYXNz')).toBe('x***x *** ***');
    expect(withSecrets('blue blueprint 1 postgres')).toBe('*** blueprint 1 postgres');
  });

  it('masks the literal value of a variable that is named like a secret', () => {
    const pods = [pod(0, { spec: { containers: [container({ env: [{ name: 'DB_PASSWORD', value: 'hunter2' }] })] } })];
    expect(quoter({ ...healthy(), pods })('login with hunter2 failed')).toBe('login with *** failed');
  });

  it('removes colours and neutralises other control characters', () => {
    expect(quote('\u001b[31mpass\u001b[0mword=x \u001b]0;title\u0007a\rb\u202e\u009b')).toBe(
      'password=*** \ufffd]0;title\ufffda\ufffdb\ufffd\ufffd',
    );
  });

  it('keeps both ends of a line that is too long', () => {
    expect(quote('x'.repeat(4096))).toHaveLength(4096);
    expect(quote(`start ${'x'.repeat(1_000_000)} end`)).toMatch(/^start x+\[… 995914 characters omitted …\]x+ end$/);
  });
});
