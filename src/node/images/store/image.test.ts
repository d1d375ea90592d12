import { expect, it } from 'vitest';
import { readConfiguration } from './image.ts';

it.each(['{', '{}'])('reports the configuration %s as unreadable, not as that of another platform', (text) => {
  expect(() => readConfiguration(text, 'app')).toThrow('app has no readable configuration');
});
