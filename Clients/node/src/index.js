// The value that a service reads, and its lifecycle. index.d.ts documents the exports.

import { Worker } from 'node:worker_threads';
import { Reject, reasonFor } from './errors.js';
import { Follower } from './follower.js';
import { parse } from './json.js';
import { LocalFile } from './local-file.js';
import { CONNECT_TIMEOUT, signOff } from './request.js';

export { Reject, Unavailable } from './errors.js';

/** The sources that have not signed off. */
const sources = new Set();

export function fixed(value) {
  return { current: value, startedFromCopy: false, close: async () => {} };
}

export async function follow(prefix, decode, options = {}) {
  const { onChange, timeout = 30_000, env = process.env, log = console.error } = options;
  let closing;
  const live = {
    startedFromCopy: false,
    close({ failed = false } = {}) {
      closing ??= close(source, failed);
      return closing;
    },
  };
  async function accept(body) {
    let keys;
    try {
      keys = parse(body);
      const value = await decode(keys);
      if ('current' in live) await onChange?.(live.current, value);
      live.current = value;
    } catch (error) {
      throw new Reject(reasonFor(error, keys));
    }
  }
  const folder = `/${prefix}/`.replace(/^\/+|\/+$/g, '/');
  const source = env.CONFIGSYNC_LOCAL_FILE
    ? new LocalFile(env.CONFIGSYNC_LOCAL_FILE, accept, log)
    : new Follower(folder, accept, { ...options, env, log });
  if (sources.size === 0) process.once('exit', closeAtExit);
  sources.add(source);
  // A poll doesn't keep the process alive, but the start must.
  const keepAlive = setInterval(() => {}, 60_000);
  try {
    live.startedFromCopy = await source.start(timeout);
  } catch (error) {
    await close(source, true);
    throw error;
  } finally {
    clearInterval(keepAlive);
  }
  source.run();
  return live;
}

async function close(source, failed) {
  const request = source.stop(failed);
  if (request) await signOff(request);
  sources.delete(source);
  if (sources.size === 0) process.off('exit', closeAtExit);
}

/** An exiting process has no event loop, so it blocks while a thread sends the requests. */
function closeAtExit(code) {
  const requests = [...sources].map((source) => source.stop(code !== 0)).filter(Boolean);
  if (requests.length === 0) return;
  const done = new Int32Array(new SharedArrayBuffer(4));
  new Worker(new URL('./sign-off.js', import.meta.url), { workerData: { requests, done }, execArgv: [] });
  Atomics.wait(done, 0, 0, CONNECT_TIMEOUT);
}
