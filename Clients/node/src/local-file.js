// A JSON file in the place of a relay.

import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { Reject, Unavailable } from './errors.js';

/** The milliseconds between two reads. */
const INTERVAL = 500;

export class LocalFile {
  #path;
  #accept;
  #log;
  #seen;
  #isClosed = false;

  constructor(path, accept, log) {
    this.#path = path;
    this.#accept = accept;
    this.#log = log;
  }

  /** Loads the file without waiting, so that a test fails at once. */
  async start() {
    await this.#load().catch((error) => {
      throw new Unavailable(`no valid configuration in ${this.#path}: ${error.message}`);
    });
    return false;
  }

  /** Reloads the file until `stop`. A file that is missing changes nothing. */
  async run() {
    for (;;) {
      await sleep(INTERVAL, undefined, { ref: false });
      if (this.#isClosed) return;
      await this.#load().catch((error) => error instanceof Reject && this.#log(`rejected: ${error.message}`));
    }
  }

  stop() {
    this.#isClosed = true;
  }

  async #load() {
    const body = await readFile(this.#path, 'utf8');
    if (body === this.#seen) return;
    this.#seen = body;
    await this.#accept(body);
  }
}
