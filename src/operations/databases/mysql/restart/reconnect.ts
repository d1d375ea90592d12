import UNKNOWN from '../../restart/unknown.sh?raw' with { type: 'text' };
import { shell } from '../../shell/script.ts';
import { type Flavor, loginTo } from '../client.ts';
import RECONNECT from './reconnect.sh?raw' with { type: 'text' };

export const reconnectFor = (flavor: Flavor): readonly string[] => shell([...loginTo(flavor), UNKNOWN, RECONNECT]);
