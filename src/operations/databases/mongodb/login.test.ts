import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import LOGIN from './login.sh?raw' with { type: 'text' };

const NET = 'net:\n  port: 27000\n# a comment\n  tls:\n    mode: requireTLS\n';
const OTHERS = 'operationProfiling:\n  mode: slowOp\nsecurity:\n  kmip:\n    port: 5696\n';

it.each([
  NET + OTHERS,
  OTHERS + NET,
  (NET + OTHERS).replaceAll('\n', '\r\n'),
  `net.port: 27000\nnet.tls.mode: preferTLS\n${OTHERS}`,
])('reads the port and TLS mode from the net section only: %j', (configured) => {
  const parsing = LOGIN.slice(LOGIN.indexOf('network='), LOGIN.indexOf('\nca='));
  const script = `argument() { :; }\n${parsing}\necho "$port $tls"`;
  expect(execFileSync('sh', ['-c', script], { env: { PATH: process.env.PATH, configured }, encoding: 'utf8' })).toBe(
    '27000 true\n',
  );
});
