import { useEffect, useState } from 'preact/hooks';
import type { SetName, Subject } from '../../operations/index.ts';

export type Parameters = Readonly<Record<string, string | number | boolean | undefined>>;

export function href(path: string, parameters: Parameters = {}): string {
  const given = Object.entries(parameters).filter(([, value]) => value !== undefined && value !== false);
  const search = new URLSearchParams(given.map(([key, value]) => [key, String(value)])).toString();
  return search === '' ? path : `${path}?${search}`;
}

export const currentParameters = (): Readonly<Record<string, string>> =>
  Object.fromEntries(new URLSearchParams(location.search));

/** Returns the current URL with some parameters changed. */
export const hrefWith = (changes: Parameters): string =>
  href(location.pathname, { ...currentParameters(), ...changes });

const pathOf = (...parts: readonly string[]): string =>
  parts.map((part) => (part === '' ? '' : `/${encodeURIComponent(part)}`)).join('');

export const setPath = ({ namespace, name }: SetName, ...rest: readonly string[]): string =>
  pathOf('sets', namespace, name, ...rest);

export const whyPath = ({ kind, namespace, name }: Subject): string =>
  kind === 'StatefulSet' ? setPath({ namespace, name }, 'why') : pathOf('why', kind, namespace, name);

export function navigate(address: string, { replace = false } = {}): void {
  const { pathname } = location;
  history.replaceState({ scrollY }, '');
  history[replace ? 'replaceState' : 'pushState'](null, '', address);
  if (location.pathname !== pathname) scrollTo(0, 0);
  dispatchEvent(new PopStateEvent('popstate'));
}

function followLink(event: MouseEvent): void {
  const address = (event.target as Element).closest('a')?.getAttribute('href');
  if (!address?.startsWith('/') || event.button !== 0 || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  navigate(address);
}

/** Returns the segments of the URL's path. The calling component is rendered again whenever the URL changes. */
export function usePath(): readonly string[] {
  const [, setAddress] = useState(location.href);
  useEffect(() => {
    const stop = new AbortController();
    addEventListener('popstate', () => setAddress(location.href), stop);
    addEventListener('click', followLink, stop);
    return () => stop.abort();
  }, []);
  return location.pathname.split('/').filter(Boolean);
}

/** The browser restores a position before the page has its data, when it is still too short for that. */
export function useRestoredScroll(hasData: boolean): void {
  useEffect(() => {
    if (hasData && history.state?.scrollY !== undefined) scrollTo(0, history.state.scrollY);
  }, [hasData, location.pathname]);
}
