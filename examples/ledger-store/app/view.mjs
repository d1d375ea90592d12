// The leader as this member last saw it. There is no election: each leader names its successor, so the newer term always wins.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from './files.mjs';

export class View {
  constructor(directory, onChange) {
    this.file = join(directory, 'LEADER');
    this.onChange = onChange;
    this.now = existsSync(this.file) ? JSON.parse(readFileSync(this.file, 'utf8')) : { term: 1, leader: 0 };
  }

  /** Adopts another member's view if it is newer, and persists it first. */
  hear({ term, leader }) {
    if (!Number.isInteger(term) || !Number.isInteger(leader) || term <= this.now.term) return;
    replaceFile(this.file, JSON.stringify({ term, leader }));
    this.now = { term, leader };
    this.onChange();
  }
}
