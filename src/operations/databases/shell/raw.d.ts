/** The text of a script: `?raw` tells Vitest, `with { type: 'text' }` tells esbuild. */
declare module '*?raw' {
  const text: string;
  export default text;
}
