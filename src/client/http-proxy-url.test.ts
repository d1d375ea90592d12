import { expect, it } from 'vitest';
import { proxyFromEnvironment } from './http-proxy-url.ts';

it.each([
  ['https://a.example.com', '', true],
  ['https://a.example.com', '*', false],
  ['https://a.example.com', 'other, Example.com', false],
  ['https://example.com', 'example.com', false],
  ['https://example.com', '.example.com', true],
  ['https://a.example.com', '*.example.com', false],
  ['https://badexample.com', 'example.com', true],
  ['https://example.com', 'example.com:443', false],
  ['https://example.com:6443', 'example.com:443', true],
  ['https://10.96.0.1', '10.96.0.0/12', false],
  ['https://10.0.0.1', '10.96.0.0/12,10.0.0.0/99,0.1', true],
  ['https://[fd00::1]:6443', 'fd00::/8', false],
  ['https://[fd00::1]:6443', '[fd00:0::1]:6443', false],
  ['https://localhost', '', false],
  ['https://127.0.0.2', '', false],
  ['https://[::1]', '', false],
  ['http://example.com', '', false],
])('%s with NO_PROXY=%s uses HTTPS_PROXY: %s', (url, exceptions, expected) => {
  const proxy = proxyFromEnvironment(url, { https_proxy: 'http://proxy', NO_PROXY: exceptions });
  expect(proxy !== undefined).toBe(expected);
});
