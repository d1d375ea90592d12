// Builds every artefact of a release from the checkout in the working directory. It publishes nothing. See CONTRIBUTING.md.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Command } from 'commander';
import { parse } from 'yaml';
import { systemClock } from '../../src/base/clock.ts';
import { assembleImage, imageInRegistry, packageArchive, writeLayout } from '../../src/node/images/assemble/index.ts';

const CHART = 'charts/perdure-operator';
/** Development dependencies that the build bundles into dist/. */
const BUNDLED = ['preact', 'preact-render-to-string'];

interface Options {
  readonly baseImage: string;
  readonly resticImage?: string;
  readonly plainHttp?: string;
  readonly architectures: string;
  readonly tag?: string;
  readonly out: string;
}

interface Bom {
  readonly metadata: { readonly component: object };
  readonly components: readonly { readonly name: string; readonly version: string }[];
}

const run = (program: string, ...args: string[]): string =>
  execFileSync(program, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'], maxBuffer: 2 ** 26 });

function checkedVersion(tag: string | undefined): string {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
  const chart = parse(readFileSync(join(CHART, 'Chart.yaml'), 'utf8'));
  if (tag !== undefined && tag !== `v${version}`) throw new Error(`the tag is ${tag}, but package.json has ${version}`);
  if (chart.version !== version || chart.appVersion !== version) throw new Error(`Chart.yaml must have ${version}`);
  if (!readFileSync('CHANGELOG.md', 'utf8').includes(`\n## ${version}\n`))
    throw new Error(`CHANGELOG.md has no section for ${version}`);
  return version;
}

async function writeImage(options: Options, version: string, out: string): Promise<void> {
  const { baseImage, resticImage, plainHttp, architectures } = options;
  const open = (name: string) => imageInRegistry(systemClock, name, plainHttp ? { [plainHttp]: { http: true } } : {});
  const image = await assembleImage({
    ...{ base: await open(baseImage), archive: packageArchive('.'), version, architectures: architectures.split(',') },
    restic: resticImage === undefined ? undefined : await open(resticImage),
  });
  const layout = join(out, 'layout');
  await writeLayout(image, layout, version);
  run('tar', '-cf', join(out, `perdure-image-${version}.tar`), '-C', layout, ...readdirSync(layout));
  rmSync(layout, { recursive: true });
}

function billOfMaterials(): Bom {
  const list = (...flags: string[]): Bom =>
    JSON.parse(run('npm', 'sbom', '--sbom-format=cyclonedx', '--package-lock-only', ...flags));
  const installed = list('--omit=dev');
  const libraries: readonly string[] = JSON.parse(readFileSync('dist/libraries/packages.json', 'utf8'));
  const bundled = list().components.filter(
    ({ name, version }) => BUNDLED.includes(name) || libraries.includes(`${name}@${version}`),
  );
  // npm names the package after its directory.
  const metadata = { ...installed.metadata, component: { ...installed.metadata.component, name: 'perdure' } };
  return { ...installed, metadata, components: [...installed.components, ...bundled] };
}

async function release(options: Options): Promise<void> {
  const version = checkedVersion(options.tag);
  const out = resolve(options.out);
  if (existsSync(out) && readdirSync(out).length > 0) throw new Error(`${out} is not empty. Delete it, or pass --out`);
  mkdirSync(out, { recursive: true });
  run('helm', 'package', CHART, '--destination', out);
  run('npm', 'pack', '--silent', '--pack-destination', out);
  await writeImage(options, version, out);
  writeFileSync(join(out, `perdure-${version}.cdx.json`), JSON.stringify(billOfMaterials(), null, 2));
  const sums = readdirSync(out)
    .sort()
    .map(
      (name) =>
        `${createHash('sha256')
          .update(readFileSync(join(out, name)))
          .digest('hex')}  ${name}\n`,
    );
  writeFileSync(join(out, 'SHA256SUMS'), sums.join(''));
  process.stdout.write(sums.join(''));
}

await new Command('npm run release --')
  .requiredOption('--base-image <image>', 'an image with Node.js, such as node:22-slim')
  .option('--restic-image <image>', 'an image to copy restic from')
  .option('--plain-http <registry>', 'a registry that has no TLS')
  .option('--architectures <list>', 'those of the image', 'amd64,arm64')
  .option('--tag <tag>', 'fail unless this Git tag matches the version')
  .option('--out <directory>', 'an empty or new directory', 'release')
  .action(release)
  .parseAsync()
  .catch(({ message }: Error) => {
    console.error(`release: ${message}`);
    process.exitCode = 1;
  });
