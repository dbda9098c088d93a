// A file with a revision and a prefix in its first line, followed by the relay's response.

import { randomUUID } from 'node:crypto';
import { readFile, rename, rm, writeFile } from 'node:fs/promises';

export class SavedCopy {
  #path;
  #prefix;

  constructor(path, prefix) {
    this.#path = path;
    this.#prefix = prefix;
  }

  async read() {
    // The example client of 0.12.0 saved no prefix.
    const content = await readFile(this.#path, 'utf8');
    const [, revision, prefix = this.#prefix, body] = content.match(/^(\d+)(?: ([^\n]*))?\n(.*)/s) ?? [];
    if (!revision) throw new Error('the first line is not a revision');
    if (prefix !== this.#prefix) throw new Error('the file is for another prefix');
    return { revision: BigInt(revision), body };
  }

  /** Replaces the file atomically, with mode 0600. */
  async write(revision, body) {
    const temporary = `${this.#path}.${randomUUID()}`;
    try {
      await writeFile(temporary, `${revision} ${this.#prefix}\n${body}`, { flag: 'wx', mode: 0o600, flush: true });
      await rename(temporary, this.#path);
    } finally {
      await rm(temporary, { force: true });
    }
  }
}
