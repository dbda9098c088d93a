// One request to a relay, on a new connection, so that renewed credentials take effect.
'use strict';

const { consumers, fs, http, https, net, zlib } = require('./builtins.js');
const { within } = require('./clock.js');
const { hostOf } = require('./relays.js');

const CONNECT_TIMEOUT = 5_000;
/** The milliseconds that a response may take beyond its wait. */
const RESPONSE_TIMEOUT = 10_000;

/**
 * @typedef {Record<string, string | undefined>} Environment
 * @typedef {{ status: number, headers: Record<string, string>, body: string }} Response
 *
 * @typedef {object} Request
 * @property {'GET' | 'DELETE'} method
 * @property {import('./relays.js').Target} target
 * @property {Record<string, string>} headers
 * @property {Environment} env
 * @property {number} wait The seconds that the relay may hold the request.
 */

const CREDENTIAL_FILES = ['CONFIGSYNC_CACERT', 'CONFIGSYNC_CERT', 'CONFIGSYNC_KEY', 'CONFIGSYNC_TOKEN_FILE'];

/**
 * Returns the options for `http.request`, as plain data that a thread can be given.
 * @param {Request} request
 * @param {(string | undefined)[]} contents The contents of `CREDENTIAL_FILES`.
 */
function optionsFor({ method, target, headers, env, wait }, contents) {
  const [ca, cert, key = cert, given = env.CONFIGSYNC_TOKEN] = contents;
  const token = given?.replace(/\s/g, '');
  const login = token ? { Authorization: `Bearer ${token}` } : {};
  const user = env.CONFIGSYNC_USER;
  const url = new URL(`${target.url}?wait=${wait}s`);
  const host = hostOf(url);
  return {
    method,
    protocol: url.protocol,
    host: target.address ?? host,
    port: url.port,
    path: url.pathname + url.search,
    servername: net.isIP(host) ? '' : host,
    headers: { Host: url.host, ...headers, ...login, 'Accept-Encoding': 'gzip' },
    auth: user && !user.includes(':') ? `${user}:${env.CONFIGSYNC_PASSWORD ?? ''}` : user,
    ca,
    cert,
    key,
    agent: false,
    timeout: CONNECT_TIMEOUT,
  };
}

/**
 * Returns the options for `http.request` without the event loop.
 * @param {Request} request
 */
function prepareSync(request) {
  const paths = CREDENTIAL_FILES.map((name) => request.env[name]);
  const contents = paths.map((path) => (path ? fs.readFileSync(path, 'utf8') : undefined));
  return optionsFor(request, contents);
}

/** @type {(request: Request, signal: AbortSignal) => Promise<Response>} */
async function exchange(request, signal) {
  const paths = CREDENTIAL_FILES.map((name) => request.env[name]);
  const contents = await Promise.all(paths.map((path) => (path ? fs.promises.readFile(path, 'utf8') : undefined)));
  signal.throwIfAborted();
  const options = { ...optionsFor(request, contents), signal };
  const response = await new Promise((resolve, reject) => {
    const outgoing = (options.protocol === 'http:' ? http : https).request(options, resolve);
    // This timeout replaces the first once the socket is connected.
    outgoing.setTimeout(1_000 * request.wait + RESPONSE_TIMEOUT, () => outgoing.destroy(new Error('timed out')));
    if (request.method === 'GET') outgoing.on('socket', (socket) => socket.unref());
    outgoing.on('error', reject).end();
  });
  const bytes = await consumers.buffer(response);
  const body = bytes.length && response.headers['content-encoding'] === 'gzip' ? zlib.gunzipSync(bytes) : bytes;
  return { status: response.statusCode, headers: response.headers, body: body.toString() };
}

/**
 * Sends a request. Only a DELETE keeps the process alive.
 * @param {Request} request
 * @param {number} limit The milliseconds that the whole exchange may take.
 * @param {AbortController} controller Lets the caller cancel the request.
 * @returns {Promise<Response>}
 */
async function send(request, limit, controller = new AbortController()) {
  try {
    return await within(limit, exchange(request, controller.signal));
  } catch (error) {
    controller.abort();
    throw error;
  }
}

/**
 * Sends a DELETE. If that fails, the instance's record expires.
 * @param {Request} request
 */
async function signOff(request) {
  await send(request, CONNECT_TIMEOUT).catch(() => {});
}

module.exports = { CONNECT_TIMEOUT, prepareSync, send, signOff };
