export function readResults(): Readonly<Record<string, { readonly passed: boolean } | undefined>>;
