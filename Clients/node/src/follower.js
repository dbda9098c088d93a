// The relay's protocol: each request acknowledges the previous response, and waits for the next.

import { setTimeout as sleep } from 'node:timers/promises';
import { Unavailable } from './errors.js';
import { identity } from './identity.js';
import { send, signOff } from './request.js';
import { SavedCopy } from './saved-copy.js';

// Pauses between polls in milliseconds, before jitter. A canary that is silent for long has crashed.
const MIN_PAUSE = 250;
const MAX_CANARY_PAUSE = 1_000;
const MAX_PAUSE = 5_000;
/** The seconds that a relay may hold a request. Many proxies give up after 60. */
const MAX_WAIT = 50;
/** The most characters of a reason, which must fit into a header. */
const REASON_LIMIT = 500;

function relayURLs(list, prefix) {
  const bases = list.split(/[\s,]+/).filter(Boolean);
  if (bases.length === 0) throw new Unavailable("set CONFIGSYNC_RELAYS to a relay's URL, or CONFIGSYNC_LOCAL_FILE");
  if (!bases.every((base) => /^https?:\/\/[^@]*$/.test(base))) {
    throw new Unavailable('CONFIGSYNC_RELAYS takes http:// and https:// URLs without a login');
  }
  const path = prefix.split('/').map(encodeURIComponent).join('/');
  return bases.map((base) => `${base.replace(/\/+$/, '')}/config/v1${path}`);
}

export class Follower {
  /** The first is in use. */
  #urls;
  #env;
  #identity;
  #copy;
  #accept;
  #log;
  /** The ETags of the last version received and of the one in use, which differ after a rejection. */
  #last = { seen: '', using: '', reason: '', revision: 0n };
  #unsaved = null;
  #isCanary = false;
  #mustMove = false;
  #lacksKeys = false;
  #pause = MIN_PAUSE;
  #problem = '';
  #isStopped = false;
  #hasFailed = false;
  #request = new AbortController();

  constructor(prefix, accept, { env, instance, labels = {}, savedCopy, log }) {
    this.#urls = relayURLs(env.CONFIGSYNC_RELAYS ?? '', prefix);
    this.#env = Object.fromEntries(Object.entries(env).filter(([name]) => name.startsWith('CONFIGSYNC_')));
    this.#identity = identity(prefix, { instance, env, labels });
    this.#copy = savedCopy ? new SavedCopy(savedCopy, prefix) : null;
    this.#accept = accept;
    this.#log = log;
  }

  /** Resolves once a version is accepted: to true if it is the saved copy. */
  async start(timeout) {
    const deadline = performance.now() + timeout;
    let saved = await this.#copy?.read().catch((error) => void this.#log(`no saved copy: ${error.message}`));
    // The copy's revision keeps a stale relay from sending an older version.
    if (saved) this.#last.revision = saved.revision;
    for (let attempts = 1; ; attempts++) {
      const pause = await this.#step(Math.ceil(Math.min(MAX_WAIT, Math.max(0, deadline - performance.now()) / 1_000)));
      if (this.#last.using) return false;
      const isLate = performance.now() + pause >= deadline;
      const hasAskedAll = attempts >= this.#urls.length || this.#last.seen;
      if (saved && (isLate || (hasAskedAll && !this.#isCanary))) {
        try {
          await this.#accept(saved.body);
          return true;
        } catch (error) {
          this.#log(`no saved copy: ${error.message}`);
          saved = null;
        }
      }
      if (isLate) throw new Unavailable(`no valid configuration: ${this.#problem}`);
      await sleep(pause);
    }
  }

  /** Polls until `stop`. */
  async run() {
    while (!this.#isStopped) {
      const pause = await this.#step(MAX_WAIT);
      if (pause > 0) await sleep(pause, undefined, { ref: false });
    }
  }

  /** Ends the polls, and returns the request that signs off. A failure stays one. */
  stop(failed) {
    this.#isStopped = true;
    this.#hasFailed ||= failed;
    this.#request.abort();
    const request = this.#describe('DELETE');
    if (this.#hasFailed) request.headers['Configsync-Exit'] = 'failure';
    return request;
  }

  #describe(method, wait = 0) {
    const { seen, using, reason, revision } = this.#last;
    const headers = { ...this.#identity, 'Configsync-Using': using };
    if (seen) Object.assign(headers, { 'If-None-Match': seen, 'Configsync-Seen': seen });
    if (reason) headers['Configsync-Reason'] = encodeURIComponent(reason.slice(0, REASON_LIMIT).toWellFormed());
    if (revision > 0n) headers['Configsync-Revision'] = String(revision);
    return { method, url: this.#urls[0], headers, env: this.#env, wait: seen ? wait : 0 };
  }

  /** Polls once, and resolves to the pause before the next poll. */
  async #step(wait) {
    const { seen } = this.#last;
    if (this.#mustMove && this.#urls.length > 1) {
      // That relay would go on listing the instance as one that has found no keys.
      if (this.#lacksKeys && !seen) await signOff(this.#describe('DELETE'));
      this.#urls.push(this.#urls.shift());
    }
    this.#mustMove = true;
    this.#lacksKeys = false;
    try {
      this.#mustMove = !(await this.#poll(wait));
      this.#pause = MIN_PAUSE;
    } catch (error) {
      if (this.#isStopped) return 0;
      this.#problem = `${this.#urls[0]}: ${error.message || error.code}`;
      this.#log(`poll failed: ${this.#problem}`);
      this.#pause = Math.min(2 * this.#pause, this.#isCanary ? MAX_CANARY_PAUSE : MAX_PAUSE);
    }
    return this.#last.seen === seen ? this.#pause * (1 + Math.random()) : 0;
  }

  /** Resolves to false if the relay is stale. */
  async #poll(wait) {
    if (this.#isStopped) return true;
    this.#request = new AbortController();
    const response = await send(this.#describe('GET', wait), this.#request.signal);
    const { status, headers, body } = response;
    this.#lacksKeys = status === 404;
    // The body of another success, such as a proxy's 203, has the keys.
    if (status >= 400) throw new Error(`${status} ${body.slice(0, 300).trim()}`);
    if (status !== 200 && status !== 304) throw new Error(`unexpected status ${status}`);
    if (!headers.etag) throw new Error(`${status} without ETag`);
    await this.#handle(response);
    return !('configsync-stale' in headers);
  }

  async #handle({ status, headers, body }) {
    const last = this.#last;
    const answer = { ...last, seen: headers.etag };
    const revision = BigInt(headers['configsync-revision'] ?? 0);
    // A 304 may announce a promotion. Only a 200 may lower the revision, after a restore.
    if (status === 200 || revision > last.revision) answer.revision = revision;
    // A cache may repeat a response, and a 304 may respell the ETag.
    if (status === 200 && answer.seen !== last.seen) {
      try {
        await this.#accept(body);
        this.#unsaved = body;
        answer.using = answer.seen;
        answer.reason = '';
      } catch (error) {
        this.#unsaved = null;
        answer.reason = error.message;
        this.#problem = `rejected: ${error.message}`;
        this.#log(this.#problem);
      }
    } else if (last.using === last.seen) {
      answer.using = answer.seen;
    }
    this.#last = answer;
    this.#isCanary = 'configsync-candidate' in headers;
    if (!this.#copy || this.#unsaved === null || this.#isCanary) return;
    try {
      await this.#copy.write(answer.revision, this.#unsaved);
      this.#unsaved = null;
    } catch (error) {
      this.#log(`save failed: ${error.message}`);
    }
  }
}
