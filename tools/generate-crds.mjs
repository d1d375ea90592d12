// `npm run generate:crds`: writes the CRDs of src/operations/crds to the chart, and copies the alert rules to the chart.
import { execFileSync } from 'node:child_process';
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { prepare, root } from './prepare.mjs';

const COPIES = {
  'charts/perdure-operator/definitions/backup.yaml': ['backups'],
  'charts/perdure-operator/definitions/restore.yaml': ['restores'],
  'charts/perdure-operator/definitions/backup-schedule.yaml': ['backupschedules'],
  'charts/perdure-operator/definitions/standby.yaml': ['standbys'],
  'charts/perdure-operator/definitions/data-policy.yaml': ['datapolicies'],
  'charts/perdure-operator/definitions/data-profile.yaml': ['dataprofiles'],
};

copyFileSync(join(root, 'examples/monitoring/rules.yml'), join(root, 'charts/perdure-operator/rules.yml'));
prepare();
for (const [path, names] of Object.entries(COPIES)) {
  const yaml = execFileSync(process.execPath, [join(root, 'bin', 'perdure'), 'crds', ...names], { encoding: 'utf8' });
  writeFileSync(join(root, path), `# The output of "perdure crds ${names.join(' ')}". Do not edit.\n${yaml}`);
}
