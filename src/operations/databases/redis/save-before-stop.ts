import { shell } from '../shell/script.ts';
import { LOGIN } from './login.ts';
import SCRIPT from './save-before-stop.sh?raw' with { type: 'text' };

export const SAVE_BEFORE_STOP: readonly string[] = shell([...LOGIN, SCRIPT], '{seconds}');

const PAUSE = `if [ "$1" = 0 ]; then said=$(cli CLIENT UNPAUSE); else said=$(cli CLIENT PAUSE "$(($1 * 1000))" WRITE); fi
[ "$said" = OK ] || { echo "$said" >&2; exit 1; }`;

export const PAUSE_WRITES: readonly string[] = shell([...LOGIN, PAUSE], '{seconds}');
