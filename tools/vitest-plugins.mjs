// Vite plugins that make the source run about an eighth faster in Vitest. Neither changes line numbers.
import { withSharedShapes } from './shared-shapes.mjs';

// The planted bugs quote source code in strings, which must stay as they are.
const isSource = (id) => /\/src\/.*(?<!\.test)\.ts$/.test(id) && !id.includes('/simulator/planted/');

/** Applies the same rewrite as the build. */
const sharedShapes = {
  name: 'shared-shapes',
  enforce: 'pre',
  transform: (code, id) => (isSource(id) ? { code: withSharedShapes(code), map: null } : null),
};

function replaceGetters(namespace) {
  for (const [name, value] of Object.entries(namespace)) {
    // In an import cycle, a re-export may not have its value yet.
    if (value !== undefined) Object.defineProperty(namespace, name, { value });
  }
  // V8 takes an object out of dictionary mode when it is enumerated as a prototype.
  for (const _ in Object.create(namespace));
}

/** Vite calls a getter at every use of an import. Once a module has run, this replaces its getters with their values. */
const constantExports = {
  name: 'constant-exports',
  enforce: 'post',
  transform(code, id) {
    // A top-level `let` may be exported and then reassigned, which needs the getter.
    if (!isSource(id) || /^(export )?let /m.test(code)) return null;
    return { code: `${code}\n;(${replaceGetters})(__vite_ssr_exports__);`, map: null };
  },
};

export const plugins = [sharedShapes, constantExports];
