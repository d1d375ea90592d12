import { spawn } from 'node:child_process';
import { isatty } from 'node:tty';
import { isRecord } from '../base/json.ts';
import { invocationOf } from '../host/programs.ts';
import type { Environment } from './http-proxy-url.ts';
import type { CredentialPlugin, PluginCredential } from './kubeconfig.ts';

/**
 * How long a credential plug-in may run, which is long enough for a browser login. The timeout does not apply to an
 * interactive plug-in.
 */
const TIMEOUT_MS = 300_000;

/** Runs a credential plug-in as kubectl does (KEP-541). Its stderr goes to the user. */
export async function runCredentialPlugin(
  plugin: CredentialPlugin,
  env: Environment = process.env,
): Promise<PluginCredential> {
  const { apiVersion, command, args, cluster, installHint, interactiveMode } = plugin;
  const failure = (problem: string): Error => new Error(`the credential plug-in ${command} ${problem}`);
  const interactive = interactiveMode !== 'Never' && isatty(0);
  if (interactiveMode === 'Always' && !interactive) throw failure('needs a terminal (interactiveMode: Always)');
  const { file, args: words, ...options } = invocationOf(command, args, env);
  const child = spawn(file, words, {
    ...options,
    env: {
      ...env,
      ...Object.fromEntries(plugin.env.map(({ name, value }) => [name, value])),
      KUBERNETES_EXEC_INFO: JSON.stringify({ kind: 'ExecCredential', apiVersion, spec: { cluster, interactive } }),
    },
    stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
  });
  const chunks: Buffer[] = [];
  child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk));
  let timer: NodeJS.Timeout | undefined;
  await new Promise<void>((resolve, reject) => {
    if (!interactive)
      timer = setTimeout(() => {
        reject(failure(`did not finish within ${TIMEOUT_MS / 1000} s`));
        child.kill();
        child.stdout.destroy();
      }, TIMEOUT_MS);
    child.on('error', ({ code, message }: NodeJS.ErrnoException) => {
      const hint = installHint === undefined ? '' : `: ${installHint.trim()}`;
      reject(failure(code === 'ENOENT' ? `is not installed${hint}` : `failed: ${message}`));
    });
    child.on('close', (code, signal) =>
      code === 0 ? resolve() : reject(failure(`failed with ${signal ?? `exit code ${code}`}`)),
    );
  }).finally(() => clearTimeout(timer));
  return credentialIn(Buffer.concat(chunks).toString('utf8'), apiVersion, failure);
}

async function credentialIn(
  printed: string,
  apiVersion: string,
  failure: (problem: string) => Error,
): Promise<PluginCredential> {
  const { parseDocument } = await import('yaml');
  const document = parseDocument(printed);
  const answer: unknown = document.errors.length === 0 ? document.toJS() : null;
  if (!isRecord(answer) || !isRecord(answer.status)) throw failure('printed no ExecCredential');
  if ((answer.apiVersion ?? apiVersion) !== apiVersion)
    throw failure(`returned ${answer.apiVersion}, but the kubeconfig specifies ${apiVersion}`);
  const status: PluginCredential = answer.status;
  if (!status.clientCertificateData !== !status.clientKeyData)
    throw failure('returned only one of certificate and key');
  if (!status.token && !status.clientCertificateData) throw failure('returned neither a token nor a certificate');
  return status;
}
