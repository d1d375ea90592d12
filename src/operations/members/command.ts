import type { Connection } from '../base/data-policy.ts';
import { commandLine } from '../base/facts/settings.ts';
import type { Container } from '../base/observed.ts';
import type { Session } from '../databases/driver.ts';
import type { DataProfile } from '../databases/profile.ts';

function overridesOf({
  port,
  username,
  secret,
  passwordFile,
  passwordVariable,
  tls,
}: Connection): Record<string, unknown> {
  return {
    PERDURE_PORT: port,
    PERDURE_USERNAME: secret?.usernameKey === undefined ? username : undefined,
    PERDURE_PASSWORD_FILE: passwordFile,
    // Sanitize the variable name, because shell scripts evaluate it. Do not rely on the CRD's validation alone.
    PERDURE_PASSWORD_VARIABLE: passwordVariable?.replace(/\W/g, '_'),
    PERDURE_TLS: tls === undefined ? undefined : (tls.enabled ?? true),
    PERDURE_TLS_CA: tls?.caFile,
    PERDURE_TLS_CERT: tls?.certFile,
    PERDURE_TLS_KEY: tls?.keyFile,
    PERDURE_TLS_INSECURE: tls?.insecureSkipVerify || undefined,
  };
}

export const hasPassword = ({ passwordFile, passwordVariable, secret }: Connection): boolean =>
  (passwordFile ?? passwordVariable ?? secret) !== undefined;

/**
 * Prefixes a profile's command with environment variables, such as the database's port. The profile's `discover`
 * patterns extract the values from the container's command line. The DataPolicy's `connection` settings take precedence
 * over discovered values.
 */
export function commandIn(
  container: Container | undefined,
  { discover = {}, connection = {} }: DataProfile,
  command: readonly string[],
): readonly string[] {
  const line = container === undefined ? '' : commandLine(container);
  const discovered = Object.entries(discover)
    .filter(([name]) => !(hasPassword(connection) && name.startsWith('PERDURE_PASSWORD')))
    .map(([name, match]) => [name, new RegExp(match).exec(line)?.[1]] as const);
  const known = [...discovered, ...Object.entries(overridesOf(connection))].filter(([, value]) => value !== undefined);
  const variables = [...new Map(known)].map(([name, value]) => `${name}=${value}`);
  return variables.length === 0 ? command : ['env', ...variables, ...command];
}

const READ_CREDENTIALS = `IFS= read -r user; IFS= read -r PERDURE_PASSWORD; export PERDURE_PASSWORD
[ -z "$user" ] || export PERDURE_USERNAME="$user"; exec "$@"`;

/**
 * Wraps a command so that it reads the credentials from standard input. They cannot be passed as arguments, because the
 * arguments of an exec request are part of its URL, which ends up in audit logs.
 */
export function withCredentials(
  command: readonly string[],
  input: string | undefined,
  { username = '', password }: Session['credentials'],
): { readonly command: readonly string[]; readonly input: string | undefined } {
  if (password === undefined) return { command, input };
  return {
    command: ['sh', '-c', READ_CREDENTIALS, 'sh', ...command],
    input: `${username}\n${password}\n${input ?? ''}`,
  };
}
