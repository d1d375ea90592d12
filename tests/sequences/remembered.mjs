// A search spends a third of its time on the same YAML and keys, so its bundle remembers the results of these pure functions.

/** By file: each function, and how its result is copied for a caller. */
const PURE = {
  'backup/documents.ts': { parseDocuments: 'structuredClone', formatDocuments: '' },
  'backup/age/keys.ts': { parseKeys: '' },
};

const wrapperOf = (name, copy) => `const ${name}Results = new Map();
export function ${name}(...args) {
  const key = JSON.stringify(args);
  if (${name}Results.size > 2000) ${name}Results.clear();
  if (!${name}Results.has(key)) ${name}Results.set(key, ${name}Once(...args));
  return ${copy}(${name}Results.get(key));
}`;

/** The new text of a source file, or undefined if it has none of them. */
export function withRemembered(path, read) {
  const [, functions] = Object.entries(PURE).find(([file]) => path.endsWith(file)) ?? [];
  if (functions === undefined) return undefined;
  return Object.entries(functions).reduce(
    (text, [name, copy]) => text.replace(`export function ${name}(`, `${wrapperOf(name, copy)}\nfunction ${name}Once(`),
    read(),
  );
}
