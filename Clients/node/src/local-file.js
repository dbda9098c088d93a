// A JSON file in the place of a relay.
'use strict';

const { fs } = require('./builtins.js');
const { sleep } = require('./clock.js');
const { Unavailable } = require('./errors.js');

/** The milliseconds between two reads. */
const INTERVAL = 500;

class LocalFile {
  /** @type {string} */
  #path;
  /** @type {import('./versions.js').Versions} */
  #versions;
  #isClosed = false;

  /**
   * @param {string} path
   * @param {import('./versions.js').Versions} versions
   */
  constructor(path, versions) {
    this.#path = path;
    this.#versions = versions;
  }

  /** Loads the file without waiting, so that a test fails at once. */
  async start() {
    try {
      await this.#versions.restore({ body: await fs.promises.readFile(this.#path, 'utf8'), revision: 1n });
    } catch (error) {
      throw new Unavailable(`no valid configuration in ${this.#path}: ${error.message}`);
    }
    return false;
  }

  /** Reloads the file until `stop`. A file that is missing changes nothing. */
  async run() {
    while (!this.#isClosed) {
      await sleep(INTERVAL);
      const { latest } = this.#versions;
      const body = await fs.promises.readFile(this.#path, 'utf8').catch(() => latest.body);
      if (this.#isClosed) return;
      if (body === latest.body) await this.#versions.retry();
      else await this.#versions.offer({ body, revision: latest.revision + 1n });
    }
  }

  stop() {
    this.#isClosed = true;
  }
}

module.exports = { LocalFile };
