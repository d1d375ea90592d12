/**
 * Lets a script file be imported as a string. Such an import needs both the `?raw` suffix, for Vitest, and `with {
 * type: 'text' }`, for esbuild.
 */
declare module '*?raw' {
  const text: string;
  export default text;
}
