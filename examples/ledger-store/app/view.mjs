// Who leads, as this member last heard. Nobody is elected: the leader of a term names that of the next, so a newer word is always right.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from './files.mjs';

export class View {
  constructor(directory, onChange) {
    this.file = join(directory, 'LEADER');
    this.onChange = onChange;
    this.now = existsSync(this.file) ? JSON.parse(readFileSync(this.file, 'utf8')) : { term: 1, leader: 0 };
  }

  /** Takes the word of another member where it is newer: on disk first. */
  hear({ term, leader }) {
    if (!Number.isInteger(term) || !Number.isInteger(leader) || term <= this.now.term) return;
    replaceFile(this.file, JSON.stringify({ term, leader }));
    this.now = { term, leader };
    this.onChange();
  }
}
