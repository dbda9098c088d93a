// Node's own modules. A bundle in ESM format has no `require`, and Node before 20.16 has no `getBuiltinModule`.
'use strict';

/** @type {(name: string) => any} */
const builtin = (name) => process.getBuiltinModule?.(name);

const vm = builtin('vm') ?? require('node:vm');

module.exports = {
  cluster: builtin('cluster') ?? require('node:cluster'),
  consumers: builtin('stream/consumers') ?? require('node:stream/consumers'),
  crypto: builtin('crypto') ?? require('node:crypto'),
  dns: builtin('dns') ?? require('node:dns'),
  fs: builtin('fs') ?? require('node:fs'),
  http: builtin('http') ?? require('node:http'),
  https: builtin('https') ?? require('node:https'),
  net: builtin('net') ?? require('node:net'),
  os: builtin('os') ?? require('node:os'),
  path: builtin('path') ?? require('node:path'),
  threads: builtin('worker_threads') ?? require('node:worker_threads'),
  timers: builtin('timers') ?? require('node:timers'),
  tty: builtin('tty') ?? require('node:tty'),
  util: builtin('util') ?? require('node:util'),
  zlib: builtin('zlib') ?? require('node:zlib'),
  // Jest gives each test file a copy of `process` that never emits `exit`, and may stop its clock.
  realProcess: vm.runInThisContext('process'),
};
