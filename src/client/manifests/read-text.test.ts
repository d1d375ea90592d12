import { describe, expect, it } from 'vitest';
import { readText } from './read-text.ts';

const TEXT = 'apiVersion: v1 # für Zoë\n';
const swapped = (bytes: Buffer) => Buffer.from(bytes).swap16();

describe('files as people save them', () => {
  it.each([
    ['UTF-8', Buffer.from(TEXT)],
    ['UTF-8 with its mark', Buffer.from(`\ufeff${TEXT}`)],
    ['UTF-16, little end first, with its mark', Buffer.from(`\ufeff${TEXT}`, 'utf16le')],
    ['UTF-16, big end first, with its mark', swapped(Buffer.from(`\ufeff${TEXT}`, 'utf16le'))],
  ])('reads %s', (_, bytes) => {
    expect(readText(bytes)).toBe(TEXT);
  });

  it('refuses another encoding, unless invalid bytes may be replaced', () => {
    const bytes = Buffer.from('Zoë\n', 'latin1');
    expect(() => readText(bytes)).toThrow('save it as UTF-8');
    expect(readText(bytes, { fatal: false })).toBe('Zo\ufffd\n');
  });
});
