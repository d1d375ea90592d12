import { Transform, type TransformCallback } from 'node:stream';

/** Attributes that hold URLs, by tag (HTML living standard, plus a few obsolete attributes). */
const ATTRIBUTES: Readonly<Record<string, string>> = {
  a: 'href',
  applet: 'codebase',
  area: 'href',
  audio: 'src',
  base: 'href',
  blockquote: 'cite',
  body: 'background',
  button: 'formaction',
  command: 'icon',
  del: 'cite',
  embed: 'src',
  form: 'action',
  frame: 'longdesc src',
  head: 'profile',
  html: 'manifest',
  iframe: 'longdesc src',
  img: 'longdesc src usemap',
  input: 'formaction src usemap',
  ins: 'cite',
  link: 'href',
  object: 'classid codebase data usemap',
  q: 'cite',
  script: 'src',
  source: 'src',
  video: 'poster src',
};

/** The maximum length of an HTML tag. Longer text is not treated as a tag, and is passed through unchanged. */
const MAX_TAG = 64 * 1024;

/** Rewrites links that point at the backend server, so that they go through the proxy. */
export class Links {
  readonly #prefix: string;
  readonly #hosts: ReadonlySet<string>;

  constructor(prefix: string, hosts: readonly string[]) {
    this.#prefix = prefix.replace(/\/$/, '');
    this.#hosts = new Set(hosts);
  }

  /**
   * Prepends the proxy path to a URL that is an absolute path or names the backend's host. Other URLs are unchanged.
   */
  url(text: string): string {
    const [, host, path = ''] = /^(?:(?:https?:)?\/\/([^/?#]*))?(\/[\s\S]*)?$/i.exec(text) ?? [text, 'elsewhere'];
    if (path === '' && host === undefined) return text;
    if (host !== undefined && !this.#hosts.has(host)) return text;
    return path.startsWith(`${this.#prefix}/`) || path === this.#prefix ? text : this.#prefix + (path || '/');
  }

  tag(text: string): string {
    const name = /^<([A-Za-z]+)/.exec(text)?.[1]?.toLowerCase() ?? '';
    if (!Object.hasOwn(ATTRIBUTES, name)) return text;
    const names = ATTRIBUTES[name]!.split(' ');
    return text.replace(
      /(?<![\w-])([\w-]+)(\s*=\s*)(?:"([^"]*)"|'([^']*)'|([^\s"'>]+))/g,
      (whole: string, attribute: string, equals: string, double?: string, single?: string, bare?: string) => {
        if (!names.includes(attribute.toLowerCase())) return whole;
        const value = double ?? single ?? bare ?? '';
        const next = this.url(value);
        if (next === value) return whole;
        return single === undefined ? `${attribute}${equals}"${next}"` : `${attribute}${equals}'${next}'`;
      },
    );
  }

  /**
   * Returns a stream that rewrites the links in an HTML page and leaves all other bytes unchanged. The page's encoding
   * does not matter, because markup is ASCII in every common encoding.
   */
  page(): Transform {
    let rest = '';
    const rewritten = (text: string): string => {
      // The text after the last `>` contains no complete tag. Skip that text, or the regex would scan to the end once
      // for each `<` there.
      const end = text.lastIndexOf('>') + 1;
      return text.slice(0, end).replace(/<[A-Za-z][^>]*>/g, (tag) => this.tag(tag)) + text.slice(end);
    };
    return new Transform({
      transform: (chunk: Buffer, _encoding: string, done: TransformCallback) => {
        const text = rest + chunk.toString('latin1');
        const open = text.lastIndexOf('<');
        const cut = open > text.lastIndexOf('>') && text.length - open < MAX_TAG ? open : text.length;
        rest = text.slice(cut);
        done(null, Buffer.from(rewritten(text.slice(0, cut)), 'latin1'));
      },
      flush: (done: TransformCallback) => done(null, Buffer.from(rewritten(rest), 'latin1')),
    });
  }
}
