// The name under which a process appears in `status`, `wait` and rollouts, and what it declares about itself.
'use strict';

const { cluster, fs, os, realProcess, threads, tty } = require('./builtins.js');
const { Unavailable } = require('./errors.js');

/** @typedef {import('./request.js').Environment} Environment */

const PROGRAM_NAME = /^[A-Za-z0-9._-]{1,63}$/;

// Jest loads the library once for each test file, and all those copies share a PID.
const COUNTS = Symbol.for('configsync.followerCounts');
realProcess[COUNTS] ??= new Map();
/** @type {Map<string, number>} The number of this thread's followers of each prefix, which each need a name. */
const counts = realProcess[COUNTS];

/**
 * @param {string | undefined} option
 * @param {Environment} env
 * @returns {string | undefined}
 */
function declaredProgram(option, env) {
  const name = option || env.CONFIGSYNC_PROGRAM || undefined;
  if (name === undefined || (typeof name === 'string' && PROGRAM_NAME.test(name))) return name;
  const setting = option ? 'the option program' : 'CONFIGSYNC_PROGRAM';
  throw new Unavailable(`${setting} must be 1 to 63 ASCII letters, digits, '.', '_' or '-'`);
}

/**
 * @param {boolean | undefined} option
 * @param {Environment} env
 * @returns {boolean}
 */
function isJob(option, env) {
  const value = String(option ?? env.CONFIGSYNC_ONCE ?? '').toLowerCase();
  if (['1', 'true'].includes(value)) return true;
  if (['', '0', 'false'].includes(value)) return false;
  throw new Unavailable(`${option ? 'the option once' : 'CONFIGSYNC_ONCE'} must be 1, true, 0 or false`);
}

/** Returns true if a standard stream is a terminal that has this process in its foreground. */
function isInForeground() {
  if (![0, 1, 2].some((descriptor) => tty.isatty(descriptor))) return false;
  try {
    const stat = fs.readFileSync('/proc/self/stat', 'utf8');
    const [, , group, , , foreground] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return group === foreground;
  } catch {
    // Only Linux tells Node which group is in the foreground.
    return true;
  }
}

/**
 * Returns the headers. A cluster's workers also name their primary, and are canaries together with it.
 * @param {string} prefix
 * @param {import('../index').Options<any> & { isInTerminal?: boolean }} options
 * @returns {Record<string, string>}
 */
function identity(prefix, { instance, env, labels = {}, program, once, isInTerminal }) {
  const count = (counts.get(prefix) ?? 0) + 1;
  counts.set(prefix, count);
  const number = (threads.threadId ? `#t${threads.threadId}` : '') + (count > 1 ? `#${count}` : '');
  const name = (instance || env.CONFIGSYNC_INSTANCE || os.hostname()) + number;
  const parent = cluster.isWorker ? process.ppid : process.pid;
  /** @type {Record<string, string>} */
  const headers = {
    // Workers share their environment, so only a name from the code can do without a PID.
    [once ? 'Configsync-Job' : 'Configsync-Instance']: instance && !cluster.isWorker ? name : `${name}:${process.pid}`,
    'Configsync-Parent': String(instance ? 0 : parent),
  };
  if (program) headers['Configsync-Program'] = program;
  if (isInTerminal) headers['Configsync-Terminal'] = 'true';
  const pairs = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  if (pairs.length > 0) headers['Configsync-Labels'] = pairs.join(',');
  return headers;
}

module.exports = { declaredProgram, identity, isInForeground, isJob };
