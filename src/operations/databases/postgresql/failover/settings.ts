// The queries for a server's mounts and configuration files.
import { pathsOf } from '../../conventions.ts';
import { compact } from '../../shell/script.ts';
import { FAMILIES } from '../images.ts';
import mountsSql from './mounts.sql?raw' with { type: 'text' };
import settingsSql from './settings.sql?raw' with { type: 'text' };

/** Without its marker file, an entrypoint would run the chart's init scripts again on a promoted standby's data. */
const MARKERS = pathsOf(FAMILIES, 'markers').map((name) => `../${name}`);
export const MOUNTS = compact(mountsSql);
export const SETTINGS = compact(settingsSql).replace('MARKERS', MARKERS.join()).replace('MOUNTS', MOUNTS);
