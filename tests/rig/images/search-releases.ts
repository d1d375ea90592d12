import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { searchImage } from '../databases/search.ts';
import { fromConda, KEPT } from './releases.ts';

export const ELASTICSEARCH = 'docker.elastic.co/elasticsearch/elasticsearch';

/** The distribution on Maven Central has the server and its security, and few other modules. Null without Maven. */
function release(version: string): string | null {
  const home = join(KEPT, `elasticsearch-${version}`);
  if (!existsSync(home)) {
    const artifact = `-Dartifact=org.elasticsearch.distribution.integ-test-zip:elasticsearch:${version}:zip`;
    spawnSync('mvn', ['--batch-mode', 'dependency:copy', artifact, `-DoutputDirectory=${KEPT}`], { stdio: 'ignore' });
    spawnSync('unzip', ['-q', `${home}.zip`, '-d', KEPT]);
    // The pods run as another user.
    spawnSync('chmod', ['-R', 'a+rX', home]);
  }
  return existsSync(home) ? home : null;
}

/** The Secret that the example asks for. */
export function certificate(): string {
  const [key, cert, manifest] = ['key', 'crt', 'yaml'].map((suffix) => join(KEPT, `elasticsearch-tls.${suffix}`));
  const request = 'req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=elasticsearch'.split(' ');
  execFileSync('openssl', [...request, '-keyout', key, '-out', cert], { stdio: 'ignore' });
  const stringData = { 'tls.key': readFileSync(key, 'utf8'), 'tls.crt': readFileSync(cert, 'utf8') };
  writeFileSync(
    manifest,
    JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'elasticsearch-tls' }, stringData }),
  );
  return manifest;
}

export function elasticsearchImage(version: string) {
  const java = fromConda('openjdk=21', 'java');
  return searchImage(
    `${ELASTICSEARCH}:${version}`,
    'elasticsearch',
    release(version),
    java && join(java, '../../lib/jvm'),
  );
}

export function opensearchImage(version: string) {
  const program = fromConda(`opensearch=${version}`, 'opensearch');
  const home = program && join(program, '../../libexec/opensearch');
  // OpenSearch 2 needs the security manager, which the JDK that comes with the package no longer has.
  const java = version.startsWith('2.') ? fromConda('openjdk=21', 'java') : program;
  const javaHome = java && join(java, '../../lib/jvm');
  if (home !== null) {
    // The package lacks this directory, and the server does not start without it.
    mkdirSync(join(home, 'plugins'), { recursive: true });
    // Loading the other modules would take most of each start.
    for (const module of readdirSync(join(home, 'modules')))
      if (module !== 'transport-netty4') rmSync(join(home, 'modules', module), { recursive: true });
  }
  return searchImage(`opensearchproject/opensearch:${version}`, 'opensearch', home, javaHome);
}
