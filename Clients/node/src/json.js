'use strict';

const { crypto } = require('./builtins.js');

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/** Parses JSON, with a bigint for each integer that `JSON.parse` would round. */
function parse(text) {
  const source = text.replace(/^\ufeff/, '');
  if (!/\d{16}/.test(source)) return JSON.parse(source);
  const mark = crypto.randomUUID();
  const marked = source.replace(STRING_OR_NUMBER, (token) =>
    /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token)) ? `"${mark}${token}"` : token,
  );
  return JSON.parse(marked, (_, value) =>
    typeof value === 'string' && value.startsWith(mark) ? BigInt(value.slice(mark.length)) : value,
  );
}

module.exports = { parse };
