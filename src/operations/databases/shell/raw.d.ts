/**
 * Lets a script file be imported as a string. Write the import with the `?raw` suffix, which Vitest needs. Also add
 * `with { type: 'text' }`, which esbuild needs.
 */
declare module '*?raw' {
  const text: string;
  export default text;
}
