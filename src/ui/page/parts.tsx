import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Fill, Fix, Health, SetName } from '../../operations/index.ts';
import { amountText, wallParts } from '../../report/format.ts';
import type { Tone, Toned } from '../../report/model.ts';
import { Badge, CellText, ToneIcon } from '../../report/parts.tsx';
import { setPath } from './address.ts';

interface Children {
  readonly children?: ComponentChildren;
}

export const HEALTH: Readonly<Record<Health, Toned>> = {
  blocked: { text: 'blocked', tone: 'bad' },
  waiting: { text: 'waiting', tone: 'warn' },
  warned: { text: 'warning', tone: 'warn' },
  unknown: { text: 'unknown', tone: 'unknown' },
  unconfirmed: { text: 'no problem seen', tone: 'unknown' },
  fine: { text: 'healthy', tone: 'good' },
};

export const counted = (count: number, one: string, many = `${one}s`): string =>
  `${count.toLocaleString('en-US')} ${count === 1 ? one : many}`;

export const sentence = (text: string): string => (/[.!?]$/.test(text) ? text : `${text}.`);

export const Unknown = ({ text = 'unknown' }: { readonly text?: string }) => (
  <CellText cell={{ text, tone: 'unknown' }} />
);

export const Dim = ({ children }: Children) => <span class="dim">{children}</span>;

export function ageText(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 90) return `${seconds}s`;
  if (seconds < 5400) return `${Math.round(seconds / 60)}m`;
  return seconds < 172_800 ? `${Math.round(seconds / 3600)}h` : `${Math.round(seconds / 86_400)}d`;
}

export function timeText(atMs: number): string {
  const { day, second } = wallParts(atMs);
  return `${day} ${second}`;
}

export function Ago({ atMs }: { readonly atMs: number }) {
  const [, setNow] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 1000);
    return () => clearInterval(timer);
  }, []);
  return <time title={timeText(atMs)}>{ageText(Date.now() - atMs)} ago</time>;
}

export const SetLink = ({ set, tab = '' }: { readonly set: SetName; readonly tab?: string }) => (
  <a href={setPath(set, tab)} class="set-link">
    <Dim>{set.namespace}/</Dim>
    <wbr />
    {set.name}
  </a>
);

export const Card = ({
  title,
  aside,
  children,
}: Children & { readonly title: string; readonly aside?: ComponentChildren }) => (
  <section class="card">
    <div class="heading">
      <h2>{title}</h2>
      {aside}
    </div>
    {children}
  </section>
);

export const Notice = ({ tone, children }: Children & { readonly tone: Tone }) => (
  <div class={`notice ${tone}`}>
    <ToneIcon tone={tone} />
    <div>{children}</div>
  </div>
);

export const Empty = ({ title, children }: Children & { readonly title: string }) => (
  <section class="card empty">
    <h2>{title}</h2>
    {children}
  </section>
);

export function Command({ text }: { readonly text: string }) {
  const [copied, setCopied] = useState<string>();
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(text);
    setCopied(text);
    setTimeout(() => setCopied(undefined), 1500);
  };
  return (
    <div class="command">
      <code>{text}</code>
      <button type="button" onClick={copy}>
        {copied === text ? 'Copied' : 'Copy'}
      </button>
    </div>
  );
}

export function FixItem({ fix: { does, commands, data, patch } }: { readonly fix: Fix }) {
  const effect: Toned =
    data.kind === 'keeps'
      ? { text: 'keeps data', tone: 'good' }
      : data.kind === 'loses'
        ? { text: `loses data of ${data.what}`, tone: 'bad' }
        : { text: `risk: ${data.what}`, tone: 'warn' };
  return (
    <li class="fix">
      <p>
        {does} <CellText cell={effect} />
      </p>
      {commands.map((command) => (
        <Command text={command} />
      ))}
      {patch && (
        <details>
          <summary>
            As a patch of {patch.kind} {patch.name}
          </summary>
          <Command text={JSON.stringify(patch.patch, null, 2)} />
        </details>
      )}
    </li>
  );
}

export function FillBar({ fill: { usedBytes, capacityBytes, shared } }: { readonly fill: Fill }) {
  const percent = Math.round((100 * usedBytes) / capacityBytes);
  const tone = percent >= 99 ? 'bad' : percent >= 90 ? 'warn' : 'neutral';
  return (
    <span
      class={`fill ${tone}`}
      title={`${amountText(usedBytes)} of ${amountText(capacityBytes)} used${shared ? ', on a file system that it shares' : ''}`}
    >
      <i aria-hidden="true">
        <i style={{ width: `${percent}%` }} />
      </i>
      {percent}%{shared && ' of a shared disk'}
    </span>
  );
}

export const HealthBadge = ({ health }: { readonly health: Health }) => <Badge {...HEALTH[health]} />;

/** A group of links with which the user picks one option. The current option is marked. */
export const Choices = (props: {
  readonly label: string;
  readonly choices: readonly { readonly text: string; readonly href: string; readonly isCurrent: boolean }[];
  readonly class?: string;
}) => (
  <nav class={props.class ?? 'choices'} aria-label={props.label}>
    {props.choices.map(({ text, href, isCurrent }) => (
      <a href={href} aria-current={isCurrent ? 'page' : undefined}>
        {text}
      </a>
    ))}
  </nav>
);
