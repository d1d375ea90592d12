import UNKNOWN from '../../restart/unknown.sh?raw' with { type: 'text' };
import { shell } from '../../shell/script.ts';
import { LOGIN } from '../login.ts';
import RECONNECT from './reconnect.sh?raw' with { type: 'text' };

export const reconnect: readonly string[] = shell([...LOGIN, UNKNOWN, RECONNECT]);
