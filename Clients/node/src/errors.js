// The library's errors, and descriptions of other errors that quote no value.
'use strict';

const { util } = require('./builtins.js');

/** The most fields that a reason names. */
const FIELD_LIMIT = 10;

class Reject extends Error {
  name = 'Reject';
}

class Unavailable extends Error {
  name = 'Unavailable';
}

/** Describes an error of the service's code without its message, which may quote a secret. */
function reasonFor(error, keys) {
  if (error instanceof Reject) return error.message;
  // Under Jest, Node's own errors are instances of another `Error`.
  if (!(error instanceof Error || util.types.isNativeError(error))) return `a thrown ${typeof error}`;
  if (error.name === 'ZodError' && Array.isArray(error.issues)) {
    const fields = error.issues.map(({ path, code }) => `${field(path, keys)}: ${code}`);
    return fields.slice(0, FIELD_LIMIT).join(', ');
  }
  const [, frames = ''] = error.message ? String(error.stack).split(error.message, 2) : [];
  const place = frames.match(/^ +at .*[/\\]([^/\\]+:\d+):\d+\)?$/m);
  return error.constructor.name + (place ? ` at ${place[1]}` : '');
}

/** Ends the path where it enters a string, which may be a secret with JSON in it. */
function field(path, keys) {
  const names = [];
  let node = keys;
  for (const name of path) {
    if (typeof node !== 'object' || node === null) break;
    names.push(String(name));
    node = node[name];
  }
  return names.join('.');
}

module.exports = { Reject, Unavailable, reasonFor };
