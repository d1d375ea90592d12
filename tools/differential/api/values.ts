import type { Dice } from './dice.ts';
import type { ScalarType, Shape } from './shapes.ts';
import { ODD_STRINGS, plausibleKeys, plausibleNumbers, plausibleStrings } from './vocabulary.ts';

/** `plausible` is likely to pass validation, `odd` has the right type only, and `mistyped` does not decode. */
export type Quality = 'plausible' | 'odd' | 'mistyped';

type Pools = Readonly<Record<Exclude<ScalarType, 'string' | 'int32' | 'int64'>, readonly unknown[]>>;

const PLAUSIBLE: Pools = {
  boolean: [true, false],
  number: [1, 2.5, 10],
  bytes: ['YQ==', 'e30='],
  quantity: ['1', '2', '100m', '1Gi', '64Mi', '2Mi'],
  intOrString: [1, 2, 80, '25%', 'http'],
  time: ['2020-01-02T03:04:05Z', '2021-06-07T08:09:10Z'],
  microTime: ['2020-01-02T03:04:05.000006Z'],
  any: [{}, { a: 1 }, { apiVersion: 'example.com/v1', kind: 'Thing' }],
};
const ODD: Pools = {
  boolean: [true, false],
  number: [0, -1, 0.001, 1e12],
  bytes: ['', 'AAEC/w==', 'not base64'],
  quantity: ['0', '-1', '0.5', '1.5Gi', '1e3', '1000m', '0.0001', '1024Ki', 3, '9E', '1 Gi', ''],
  intOrString: [0, -1, 65536, '0%', '100%', '101%', '80', '', 'Bad_Name'],
  time: ['2020-01-02T03:04:05+02:00', '2020-01-02T03:04:05.678Z', '1970-01-01T00:00:00Z', '2020-01-02', ''],
  microTime: ['2020-01-02T03:04:05.000000+02:00', '2020-01-02T03:04:05Z', ''],
  any: ['text', 1, [], [1, 'a'], true, { a: null }],
};
const ODD_INTEGERS = [0, 0, -1, -1, 1, 101, 1001, 65536, 100_001, 2 ** 31 - 1];
const MISTYPED = ['text', 7, 1.5, true, [], ['a'], [1], {}, { a: 'b' }, 2 ** 40];
/** Below this depth, only required fields are filled in. */
const MAX_DEPTH = 3;

export const mapKey = (dice: Dice, context: string, quality: Quality): string =>
  dice.pick(quality === 'plausible' ? plausibleKeys(context) : ODD_STRINGS);

/** A value of a shape. `context` is `Struct.field`, by which the vocabulary suggests values. */
export function generate(dice: Dice, shape: Shape, context: string, quality: Quality, depth = 0): unknown {
  if (quality === 'mistyped') return dice.pick(MISTYPED);
  const odd = quality === 'odd';
  switch (shape.type) {
    case 'struct': {
      if (odd && dice.chance(0.5)) return {};
      const optionalChance = depth >= MAX_DEPTH ? 0 : Math.min(0.6, 1.5 / shape.fields.size);
      const fields = [...shape.fields].filter(([key]) =>
        shape.required.includes(key) ? !(odd && dice.chance(0.3)) : dice.chance(key === 'name' ? 0.9 : optionalChance),
      );
      return Object.fromEntries(
        fields.map(([key, inner]) => [key, generate(dice, inner, `${shape.name}.${key}`, 'plausible', depth + 1)]),
      );
    }
    case 'list': {
      const item = () => generate(dice, shape.item, context, 'plausible', depth + 1);
      if (!odd) return dice.chance(0.8) ? [item()] : [item(), item()];
      const first = item();
      return dice.pick([[], [], [first, first], [first, first], [null], [first, item(), item()]]);
    }
    case 'map':
      if (odd && dice.chance(0.4)) return {};
      return { [mapKey(dice, context, quality)]: generate(dice, shape.item, context, 'plausible', depth + 1) };
    case 'string':
      return dice.pick(odd ? ODD_STRINGS : (shape.values ?? plausibleStrings(context)));
    case 'int32':
    case 'int64':
      return dice.pick(odd ? ODD_INTEGERS : plausibleNumbers(context));
    default:
      return dice.pick((odd ? ODD : PLAUSIBLE)[shape.type]);
  }
}
