import { shell } from '../shell/script.ts';
import { LOGIN } from './login.ts';
import SCRIPT from './save-before-stop.sh?raw' with { type: 'text' };

export const SAVE_BEFORE_STOP: readonly string[] = shell([...LOGIN, SCRIPT], '{seconds}');
