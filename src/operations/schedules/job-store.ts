// What a schedule's Job needs to reach its store, besides the variables of its Secret.
import { caVariableOf, isRestic } from '../backup/stores/job-settings.ts';
import type { ScheduleSpec } from '../base/backup-schedule.ts';
import { IMAGES } from '../base/images.ts';

type JobSpec = Omit<ScheduleSpec, 'backup'>;

const [CA_DIRECTORY, FILES_DIRECTORY] = ['/store-ca', '/store-files'];

/** The object and the entry that hold a store's CA. */
export const caSourceOf = ({ secret, configMap = '', key = 'ca.crt' }: NonNullable<ScheduleSpec['storeCA']>) =>
  secret === undefined ? { kind: 'ConfigMap', name: configMap, key } : { kind: 'Secret', name: secret, key };

function caVolume({ kind, name, key }: ReturnType<typeof caSourceOf>) {
  const items = [{ key, path: 'ca.crt' }];
  const source = kind === 'Secret' ? { secret: { secretName: name, items } } : { configMap: { name, items } };
  return { name: 'store-ca', mountPath: CA_DIRECTORY, source };
}

export function storeVolumes({ storeCA, credentialsSecret: secretName, credentialFiles = [] }: JobSpec) {
  const items = credentialFiles.map((key) => ({ key, path: key }));
  const files = { name: 'store-files', mountPath: FILES_DIRECTORY, source: { secret: { secretName, items } } };
  return [...(storeCA ? [caVolume(caSourceOf(storeCA))] : []), ...(items.length > 0 ? [files] : [])];
}

/** The image that lends the Job restic, if any. An image that was built for Perdure is expected to have its own. */
export const resticImageOf = ({ store, resticImage }: JobSpec, isStockImage: boolean): string | undefined =>
  isRestic(store) ? (resticImage ?? (isStockImage ? IMAGES.restic : undefined)) : undefined;

export function storeEnv(spec: JobSpec, isStockImage: boolean): readonly object[] {
  const { store, storeCA, storeSettings, credentialFiles = [], serviceAccountName, moverImage } = spec;
  const forMovers = resticImageOf(spec, isStockImage && moverImage === undefined);
  return Object.entries({
    ...(isRestic(store) && { PERDURE_MOVER_SERVICE_ACCOUNT: serviceAccountName }),
    ...(forMovers && { PERDURE_RESTIC_IMAGE: forMovers }),
    ...storeSettings,
    ...Object.fromEntries(credentialFiles.map((name) => [name, `${FILES_DIRECTORY}/${name}`])),
    ...(storeCA && { [caVariableOf(store)]: `${CA_DIRECTORY}/ca.crt` }),
  }).map(([name, value]) => ({ name, value }));
}
