// Time in milliseconds. None of these timers keeps the process alive.
'use strict';

const { realProcess, timers } = require('./builtins.js');

/** Node fires a timer with a longer delay at once. */
const MAX_DELAY = 2 ** 31 - 1;

/** @type {() => number} */
const now = () => 1_000 * realProcess.uptime();

/** @type {(delay: number) => Promise<void>} */
const sleep = (delay) => new Promise((resolve) => timers.setTimeout(resolve, delay).unref());

/**
 * Settles like a promise, or rejects after `limit`.
 * @template T
 * @param {number} limit
 * @param {Promise<T>} promise
 * @returns {Promise<T>}
 */
function within(limit, promise) {
  return new Promise((resolve, reject) => {
    const timer = timers.setTimeout(() => reject(new Error('timed out')), Math.min(limit, MAX_DELAY)).unref();
    promise.then(resolve, reject).finally(() => timers.clearTimeout(timer));
  });
}

module.exports = { MAX_DELAY, now, sleep, within };
