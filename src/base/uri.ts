/** The parts of a URL, as Go's `net/url` splits them. */
export interface Uri {
  readonly scheme: string;
  /** The host, including the port if the URL has one. */
  readonly host: string;
  readonly path: string;
  readonly query: string;
}

const goQuote = (text: string): string => JSON.stringify(text);

class Broken extends Error {}

function checkEscapes(text: string): void {
  const broken = /%(?![0-9a-fA-F]{2}).{0,2}/.exec(text);
  if (broken !== null) throw new Broken(`invalid URL escape ${goQuote(broken[0])}`);
}

function checkHost(authority: string): string {
  const host = authority.slice(authority.lastIndexOf('@') + 1);
  const bracketed = /^\[[^\]]*\](.*)$/.exec(host);
  if (host.startsWith('[') && bracketed === null) throw new Broken("missing ']' in host");
  const port = bracketed?.[1] ?? /:[^:]*$/.exec(host)?.[0] ?? '';
  if (port !== '' && !/^:\d*$/.test(port)) throw new Broken(`invalid port ${goQuote(port)} after host`);
  const bad = /[\s<>"\\^`{}|]/.exec(host);
  if (bad !== null) throw new Broken(`invalid character ${goQuote(bad[0])} in host name`);
  checkEscapes(host);
  return host;
}

function take(text: string): Uri {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the check is for control characters
  if (/[\x00-\x1f\x7f]/.test(text)) throw new Broken('net/url: invalid control character in URL');
  if (text === '') throw new Broken('empty url');
  if (text.startsWith(':')) throw new Broken('missing protocol scheme');
  const [, scheme = '', rest = ''] = /^(?:([A-Za-z][A-Za-z0-9+.-]*):)?([\s\S]*)$/.exec(text)!;
  const cut = rest.indexOf('?');
  const [place, query] = cut === -1 ? [rest, ''] : [rest.slice(0, cut), rest.slice(cut + 1)];
  const named = scheme.toLowerCase();
  if (!place.startsWith('/')) {
    if (named === '' && text !== '*') throw new Broken('invalid URI for request');
    return { scheme: named, host: '', path: '', query };
  }
  const authority = named !== '' && place.startsWith('//') ? /^\/\/([^/]*)/.exec(place)![1]! : null;
  const path = authority === null ? place : place.slice(authority.length + 2);
  checkEscapes(path);
  return { scheme: named, host: authority === null ? '' : checkHost(authority), path, query };
}

/** Parses an absolute URL or absolute path like Go's `url.ParseRequestURI`. Returns the error message if it is invalid. */
export function parseRequestUri(text: string): Uri | string {
  try {
    return take(text);
  } catch (error) {
    if (error instanceof Broken) return `parse ${goQuote(text)}: ${error.message}`;
    throw error;
  }
}
