import { render } from './render.ts';

/**
 * A parameter of a reason. It must be a JSON value, so that it can be stored in a status and printed with `-o json`. A
 * duration is given in milliseconds, and its name ends in `Ms`.
 */
export type Param = string | number | boolean | null | undefined | readonly Param[] | Params;
export interface Params {
  readonly [name: string]: Param;
}

/**
 * The explanation of a state or a decision. Code branches only on `reason` and `params`, because `message` is meant for
 * people and may be reworded.
 */
export interface Reason<Code extends string = string, P extends Params = Params> {
  /** CamelCase, and stable across releases. */
  readonly reason: Code;
  readonly params: P;
  readonly message: string;
}

/**
 * Builds a reason. The template may use nothing but its argument, so that `params` holds every fact in the message.
 * @example reason('ImagePullFailed', { container, image }, (p) => `container ${p.container} cannot pull image ${p.image}`)
 */
export function reason<Code extends string, P extends Params>(
  code: Code,
  params: P,
  template: (params: P) => string,
): Reason<Code, P> {
  return { reason: code, params, message: render(code, params, template) };
}

type Catalog<Templates> = {
  readonly [Code in keyof Templates & string]: Templates[Code] extends (params: infer P extends Params) => string
    ? (params: P) => Reason<Code, P>
    : never;
};

/**
 * Turns a table of message templates into a table of functions that each build a `Reason`. A template's key becomes the
 * reason's code. Use this for reasons that several files share.
 */
export function reasons<Templates extends Readonly<Record<string, (params: never) => string>>>(
  templates: Templates,
): Catalog<Templates> {
  const constructors = Object.entries(templates).map(([code, template]) => [
    code,
    (params: Params) => reason(code, params, template as (params: Params) => string),
  ]);
  return Object.fromEntries(constructors);
}
