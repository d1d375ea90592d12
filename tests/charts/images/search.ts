// Stand-ins for the official images of OpenSearch and Elasticsearch.
import { join } from 'node:path';
import { writeFiles } from '../../rig/images/maven.ts';
import { KEPT } from '../../rig/images/releases.ts';
import { ELASTICSEARCH, elasticsearchImage, opensearchImage } from '../../rig/images/search-releases.ts';

/** Memory mapping would need a higher vm.max_map_count on the host. */
const NO_MMAP = { 'node.store.allow_mmap': 'false' };

/** Elasticsearch reads certificates only from its configuration directory, which the stand-in copies to /tmp/config. */
const MOVE_PATHS = `mapfile -d '' variables < <(sed -z 's|=/usr/share/elasticsearch/config/|=/tmp/config/|' /proc/$$/environ)
exec env "\${variables[@]}" "$0" "$@"`;

/** The chart's probe requests `/`. The build on Maven Central lacks the module that serves this path. */
const CURL = '#!/bin/bash\nexec /usr/bin/curl "${@/%:9200\\//:9200/_nodes/_local/process}"\n';

export function opensearchEntry() {
  const image = opensearchImage('3.5.0');
  return { ...image, match: 'opensearchproject/opensearch', env: { ...image.env, ...NO_MMAP } };
}

export function elasticsearchEntry() {
  const image = elasticsearchImage('8.19.4');
  const env = { ...image.env, ...NO_MMAP, ES_JAVA_OPTS: '-Xms512m -Xmx512m' };
  const tools = join(KEPT, 'chart-images/elasticsearch');
  writeFiles(tools, { curl: CURL });
  return {
    ...image,
    match: ELASTICSEARCH,
    env,
    path: [tools, ...image.path],
    command: ['/bin/bash', '-c', MOVE_PATHS, ...image.command],
  };
}
