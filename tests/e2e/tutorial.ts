/** A `sh` block of a tutorial, and the `text` block right after it, which shows its output. */
export interface Step {
  readonly command: string;
  readonly shown: string | undefined;
}

const STEP = /^```sh\n([\s\S]*?)^```\n(?:\n```text\n([\s\S]*?)^```\n)?/gm;

export const stepsOf = (page: string): Step[] =>
  [...page.matchAll(STEP)].map(([, command = '', shown]) => ({ command, shown }));

/** What differs from run to run, or from host to host. Counts of rows, pods and tests are not among it. */
const VOLATILE: readonly (readonly [RegExp, string])[] = [
  // A step that takes over ten seconds prints its progress.
  [/^ {2}\S.* \((\d+[ms])+\)$/gm, ''],
  [/\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z|\+00)/g, 'TIME'],
  [/\d{8}t\d{6}z/g, 'TIME'],
  [/(?<=restore-test-)[\w-]+/g, 'ID'],
  [/-[a-z\d]{5}-old\b/g, '-ID-old'],
  // Older versions of kubectl leave this out.
  [/(?<=deleted) from \S+ namespace/g, ''],
  [/\b(\d+(\.\d+)? ?(ms|s|m|h))+\b|(?<=duration_ms )[\d.]+/g, 'DURATION'],
  [/\b\d+(\.\d+)? ?(bytes|[kKMG]i?B|B)\b/g, 'SIZE'],
  [/\b127(\.\d+){3}(:\d+)?/g, 'ADDRESS'],
  [/\bpid \d+/g, 'pid PID'],
  [/\b(sha256:)?[0-9a-f]{12,}\b/g, 'DIGEST'],
  // How many writes a drill makes depends on the host. Whether it loses any does not.
  [/\b[1-9]\d* (writes? |found )?lost\b/g, 'SOME lost'],
  [/\b\d+ (writes acknowledged|refused|unknown|went through)/g, 'N $1'],
  [/DURATION (before|after)( to| the fault began)|(?<=hit \S+) for DURATION|, until after the fault was healed/g, ''],
  [/ +/g, ' '],
];

const linesOf = (text: string): string[] =>
  VOLATILE.reduce((all, [pattern, name]) => all.replace(pattern, name), text)
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');

/** True if the output has exactly the lines that are shown. A line `…` matches any number of lines. */
export function matches(shown: string, output: string): boolean {
  const pattern = linesOf(shown)
    .map((line) => (line === '…' ? '(?:.*\\n)*' : `${line.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}\\n`))
    .join('');
  return new RegExp(`^${pattern}$`).test(
    linesOf(output)
      .map((line) => `${line}\n`)
      .join(''),
  );
}

/**
 * The output, shortened like the block that it replaces: after a leading `…`, only the last lines are shown. If the
 * block leaves out other lines too, all are returned, for the writer to shorten.
 */
function shortened(output: string, shown: string): string {
  const [first, ...rest] = shown.trimEnd().split('\n');
  const lines = output.trimEnd().split('\n');
  return (first === '…' && !rest.includes('…') ? [first, ...lines.slice(-rest.length)] : lines).join('\n');
}

/** The page with each output block that does not match replaced by the real output. */
export function withOutputs(page: string, outputs: readonly string[]): string {
  let index = 0;
  return page.replace(STEP, (whole, command: string, shown: string | undefined) => {
    const output = outputs[index++];
    if (shown === undefined || output === undefined || matches(shown, output)) return whole;
    return `\`\`\`sh\n${command}\`\`\`\n\n\`\`\`text\n${shortened(output, shown)}\n\`\`\`\n`;
  });
}
