// Bundles the clouds' libraries into dist/libraries, one file for each that is loaded on first use. An installation then
// has the versions that were tested, and a pod that loads Perdure from ConfigMaps downloads only the code in use.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { build } from 'esbuild';

const SOURCES = 'src/operations/backup/stores/libraries';

/** Makes a bundle in dist/ load those files, instead of their sources. */
export const builtLibraries = {
  name: 'built-libraries',
  setup: (bundler) =>
    bundler.onResolve({ filter: /\/libraries\/[\w-]+\.ts$/ }, ({ path }) => ({
      path: `./libraries/${basename(path, '.ts')}.cjs`,
      external: true,
    })),
};

function writeLicences(inputs, outdir) {
  const directories = new Set(inputs.flatMap((path) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []));
  const packages = [];
  const byText = new Map();
  for (const directory of [...directories].sort()) {
    const read = (file) => readFileSync(join(directory, file), 'utf8');
    const { name, version, license } = JSON.parse(read('package.json'));
    const files = readdirSync(directory).filter((file) => /^(licen[cs]e|notice)/i.test(file));
    const text = files.map(read).join('\n') || license;
    packages.push(`${name}@${version}`);
    byText.set(text, [...(byText.get(text) ?? []), packages.at(-1)]);
  }
  const sections = [...byText].map(([text, names]) => `${names.join('\n')}\n\n${text}\n`);
  writeFileSync(join(outdir, 'LICENSES'), sections.join('\n-----\n\n'));
  writeFileSync(join(outdir, 'packages.json'), JSON.stringify(packages));
}

/** `otherInputs` are the files in other bundles, whose licences are listed too. */
export async function buildLibraries(dist, otherInputs) {
  const outdir = join(dist, 'libraries');
  const { metafile } = await build({
    entryPoints: [`${SOURCES}/*.ts`],
    outdir,
    outExtension: { '.js': '.cjs' },
    bundle: true,
    platform: 'node',
    target: 'node20',
    format: 'cjs',
    // Unused code can be dropped only from ES modules.
    mainFields: ['module', 'main'],
    minify: true,
    // The libraries recognize some classes by their names.
    keepNames: true,
    define: { 'import.meta.url': 'importMetaUrl' },
    banner: { js: "'use strict';const importMetaUrl=require('node:url').pathToFileURL(__filename).href;" },
    legalComments: 'none',
    logLevel: 'warning',
    metafile: true,
  });
  const used = Object.values(metafile.outputs).flatMap(({ inputs }) => Object.keys(inputs));
  writeLicences([...used, ...otherInputs], outdir);
}
