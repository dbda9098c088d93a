// The order in which relays are tried: each address of a URL's host name, and then the next URL.
'use strict';

const { dns, net, util } = require('./builtins.js');
const { within } = require('./clock.js');
const { Unavailable } = require('./errors.js');

/**
 * @typedef {object} Target
 * @property {string} url
 * @property {string} [address] The IP address to connect to, once the host name is resolved.
 */

/** @type {(url: URL) => string} */
const hostOf = (url) => url.hostname.replace(/^\[|\]$/g, '');

class Relays {
  /** @type {string[]} */
  #urls;
  #index = 0;
  /** @type {string[]} The URL's addresses that have not failed in this round. The first is in use. */
  #addresses = [];

  /**
   * @param {string} list The value of `CONFIGSYNC_RELAYS`.
   * @param {string} prefix
   */
  constructor(list, prefix) {
    const bases = list.split(/[\s,]+/).filter(Boolean);
    if (bases.length === 0) throw new Unavailable("set CONFIGSYNC_RELAYS to a relay's URL, or CONFIGSYNC_LOCAL_FILE");
    if (!bases.every((base) => /^https?:\/\/[^@]*$/.test(base))) {
      throw new Unavailable('CONFIGSYNC_RELAYS takes http:// and https:// URLs without a login');
    }
    const path = prefix.split('/').map(encodeURIComponent).join('/');
    this.#urls = bases.map((base) => `${base.replace(/\/+$/, '')}/config/v1${path}`);
  }

  /** @returns {Target} */
  get target() {
    return { url: this.#urls[this.#index], address: this.#addresses[0] };
  }

  /** @returns {boolean} True if the URL in use has another address to try. */
  get hasMoreAddresses() {
    return this.#addresses.length > 1;
  }

  /** @returns {number} The targets left in this round, including the one in use. An unresolved URL counts as one. */
  get remaining() {
    return Math.max(1, this.#addresses.length) + this.#urls.length - this.#index - 1;
  }

  /** Leaves the target in use. */
  advance() {
    this.#addresses.shift();
    if (this.#addresses.length === 0) this.#index = (this.#index + 1) % this.#urls.length;
  }

  /**
   * Looks up the URL's addresses, once in each round.
   * @param {number} limit The milliseconds that this may take.
   */
  async resolve(limit) {
    if (this.#addresses.length > 0) return;
    const host = hostOf(new URL(this.target.url));
    if (net.isIP(host)) {
      this.#addresses = [host];
      return;
    }
    /** @type {{ address: string }[]} */
    const found = await within(limit, util.promisify(dns.lookup)(host, { all: true, hints: dns.ADDRCONFIG }));
    this.#addresses = [...new Set(found.map(({ address }) => address))];
  }
}

module.exports = { hostOf, Relays };
