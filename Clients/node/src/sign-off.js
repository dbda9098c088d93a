// Signs off each source once: when it is closed, or else when the process exits.
'use strict';

const { realProcess, threads } = require('./builtins.js');
const { CONNECT_TIMEOUT, prepareSync, signOff } = require('./request.js');

/**
 * @typedef {'clean' | 'error' | 'no-start'} Ending
 * @typedef {{ stop(ending: Ending): import('./request.js').Request | void }} Source
 */

/** The thread's code is a string, because a bundle has no second file, and a bundler may rewrite a function. */
const THREAD_CODE = `
  const { requests, done } = require('node:worker_threads').workerData;
  const send = (options) => new Promise((resolve) => {
    const client = require(options.protocol === 'http:' ? 'node:http' : 'node:https');
    client.request(options, resolve).on('error', resolve).end();
  });
  Promise.allSettled(requests.map(send)).then(() => {
    Atomics.store(done, 0, 1);
    Atomics.notify(done, 0);
  });
`;

/** Many handlers of SIGINT and SIGTERM exit with 128 plus the signal's number. */
const CLEAN_CODES = [0, 130, 143];

/** @type {Set<Source>} The sources that have not signed off. */
const sources = new Set();

/** @param {Source} source */
function closeAtExit(source) {
  if (sources.size === 0) realProcess.once('exit', closeAll);
  sources.add(source);
}

/**
 * @param {Source} source
 * @param {Ending} ending
 */
async function close(source, ending) {
  const request = source.stop(ending);
  if (request) await signOff(request);
  sources.delete(source);
  if (sources.size === 0) realProcess.off('exit', closeAll);
}

/**
 * Blocks while a thread sends the requests, since an exiting process has no event loop.
 * @param {number} code
 */
function closeAll(code) {
  const requests = [];
  for (const source of sources) {
    const request = source.stop(CLEAN_CODES.includes(Number(code)) ? 'clean' : 'error');
    try {
      if (request) requests.push(prepareSync(request));
    } catch {
      // Unreadable credentials must not change the exit code. The instance's record expires.
    }
  }
  if (requests.length === 0) return;
  const done = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  new threads.Worker(THREAD_CODE, { eval: true, workerData: { requests, done }, execArgv: [] });
  Atomics.wait(done, 0, 0, CONNECT_TIMEOUT);
}

module.exports = { close, closeAtExit };
