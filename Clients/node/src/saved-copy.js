// A file with a revision and a prefix in its first line, followed by the relay's response.
'use strict';

const { crypto, fs, path } = require('./builtins.js');

const { mkdir, readFile, rename, rm, writeFile } = fs.promises;

class SavedCopy {
  #path;
  #prefix;

  constructor(file, prefix) {
    this.#path = file;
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

  /** Replaces the file atomically, with mode 0600. A missing directory is created, and hidden from Git. */
  async write(revision, body) {
    const directory = path.dirname(this.#path);
    const created = await mkdir(directory, { recursive: true, mode: 0o700 });
    if (created) await writeFile(path.join(directory, '.gitignore'), '*\n');
    const temporary = `${this.#path}.${crypto.randomUUID()}`;
    try {
      await writeFile(temporary, `${revision} ${this.#prefix}\n${body}`, { flag: 'wx', mode: 0o600, flush: true });
      await rename(temporary, this.#path);
    } finally {
      await rm(temporary, { force: true });
    }
  }
}

module.exports = { SavedCopy };
