import { byteLength, dns1123Label } from '../../base/names.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import { invalidEach } from './checks.ts';
import { eachContainer } from './each-container.ts';
import type { Json } from './json.ts';
import { validateSubdomain } from './validation.ts';

const MAX_CREDENTIAL_KIB = 64;
const NETBIOS_NAME = /^[^\\/:*?"<>|.][^\\/:*?"<>|]{0,14}$/;

function userNameProblems(name: string): string[] {
  if (name === '') return ['runAsUserName cannot be an empty string'];
  if (/\p{Cc}/u.test(name)) return ['runAsUserName cannot contain control characters'];
  const [user = '', domain, ...more] = name.split('\\').reverse();
  if (more.length > 0) return ['runAsUserName cannot contain more than one backslash'];
  const isDomain = (text: string): boolean =>
    NETBIOS_NAME.test(text) ||
    text
      .toLowerCase()
      .split('.')
      .every((label) => dns1123Label(label).length === 0);
  const rules: readonly (readonly [boolean, string])[] = [
    [byteLength(domain ?? '') >= 256, 'Domain length must be under 256 characters'],
    [domain !== undefined && !isDomain(domain), "Domain doesn't match the NetBios nor the DNS format"],
    [user === '', 'User cannot be empty'],
    [byteLength(user) > 104, 'User length must not be longer than 104 characters'],
    [/^[. ]+$/.test(user), 'User cannot contain only periods or spaces'],
    [/["/:;|=,+*?<>@[\]]/.test(user), 'User cannot contain the following characters: "/\\:;|=,+*?<>@[]'],
  ];
  return rules.filter(([broken]) => broken).map(([, text]) => `runAsUserName's ${text}`);
}

/** Validates the `windowsOptions` of a pod's or container's security context. */
export function validateWindowsOptions(options: Json, field: string, errors: FieldErrors): void {
  const { gmsaCredentialSpecName: name, gmsaCredentialSpec: credential, runAsUserName: user } = options;
  if (name !== undefined) validateSubdomain(name, `${field}.gmsaCredentialSpecName`, errors);
  const at = `${field}.gmsaCredentialSpec`;
  if (credential === '') errors.invalid(at, credential, 'gmsaCredentialSpec cannot be an empty string');
  if (byteLength(credential ?? '') > MAX_CREDENTIAL_KIB * 1024) {
    errors.invalid(at, credential, `gmsaCredentialSpec size must be under ${MAX_CREDENTIAL_KIB} KiB`);
  }
  if (user !== undefined) invalidEach(userNameProblems(user), `${field}.runAsUserName`, user, errors);
}

/**
 * Validates the Windows HostProcess settings. If any container is a HostProcess container, all containers must be, and
 * the pod must use the host network.
 */
export function validateHostProcess(spec: Json, field: string, errors: FieldErrors): void {
  const ofPod: boolean | undefined = spec.securityContext?.windowsOptions?.hostProcess;
  let [some, all] = [false, true];
  eachContainer(spec, field, ({ securityContext }, at) => {
    const own: boolean | undefined = securityContext?.windowsOptions?.hostProcess;
    if (ofPod !== undefined && own !== undefined && own !== ofPod) {
      const rule = `pod hostProcess value must be identical if both are specified, was ${ofPod}`;
      errors.invalid(`${at}.securityContext.windowsOptions.hostProcess`, own, rule);
    }
    if (own ?? ofPod) some = true;
    else all = false;
  });
  if (!some) return;
  if (!all) {
    errors.invalid(
      field,
      '',
      'If pod contains any hostProcess containers then all containers must be HostProcess containers',
    );
  }
  if (spec.hostNetwork !== true) {
    errors.invalid(
      `${field}.hostNetwork`,
      false,
      'hostNetwork must be true if pod contains any hostProcess containers',
    );
  }
}
