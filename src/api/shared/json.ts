/** Any part of an API object. The request decoder has already checked it against the kind's field types. */
// biome-ignore lint/suspicious/noExplicitAny: bodies of arbitrary kinds
export type Json = any;
