import { expect, it } from 'vitest';
import { nextStep } from './next-step.ts';

const slot = (holds, more = {}) => ({ from: 'old', to: 'new', holds, isBound: holds !== undefined, ...more });
const ready = {
  slots: [slot('old')],
  isRecorded: true,
  isRetained: true,
  pods: 'stopped',
  isCopy: false,
  isWhole: true,
};
const copy = { isCopy: true, pods: 'wanted' };

it.for([
  ['records before anything else', { isRecorded: false, isRetained: false, pods: 'unwanted' }, 'record'],
  ['retains before it stops', { isRetained: false, pods: 'unwanted' }, 'retain'],
  ['stops before it rebinds', { pods: 'wanted' }, 'stop'],
  ['commits a copy whose source has stayed stopped', { isCopy: true }, 'rebind'],
  ['abandons a copy whose source may have run', copy, 'abandon'],
  ['reverses if one of two claims has the copy', { ...copy, slots: [slot('old'), slot('new')] }, 'reverse'],
  [
    'reverses if a pod may use a claim that has lost its volume',
    { ...copy, slots: [slot('old', { isBound: false })] },
    'reverse',
  ],
  ['abandons a volume that was deleted before the commit', { isWhole: false }, 'abandon'],
  [
    'goes on without one that was deleted after it',
    { isWhole: false, slots: [slot(undefined, { to: undefined })] },
    'rebind',
  ],
  ['leaves a pod that runs on the copy', { ...copy, slots: [slot('new')] }, 'rebind'],
  ['stops a pod that runs on a third volume', { ...copy, slots: [slot('other')] }, 'stop'],
  ['takes any other volume for an empty one', { ...copy, slots: [slot('other', { to: undefined })] }, 'rebind'],
  ['stops an unwanted pod on the incoming volumes', { pods: 'unwanted', slots: [slot('new')] }, 'stop'],
])('a swap %s', ([, state, step]) => {
  expect(nextStep({ ...ready, ...state })).toBe(step);
});
