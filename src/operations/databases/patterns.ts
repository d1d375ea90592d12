/** A path, which may contain `$NAME`, `${NAME}` and `$(NAME)`. */
const PATH = String.raw`["']?((?:\$\([^)]*\)|\$\{[^}]*\}|[^\s"';&|\\\]}])+)`;

/** Matches `NAME PATH` and `NAME=PATH` on a command line. `names` is a regular expression. */
export const option = (names: string): RegExp => new RegExp(`(?:^|[\\s"'])(?:${names})["']?[= ]+${PATH}`, 'g');

/**
 * Matches `KEY PATH`, `KEY = PATH` and `KEY: PATH` in a configuration file. The key must start a line, or follow `{` or
 * `,` as in inline YAML. `keys` is a regular expression.
 */
export const fileKey = (keys: string): RegExp =>
  new RegExp(`(?:^|[{,])[ \\t]*"?(?:${keys})"?(?:[ \\t]*[=:][ \\t]*\\[?|[ \\t]+)${PATH}`, 'gm');
