// One request to a relay, on a new connection, so that renewed credentials take effect.

import { readFile } from 'node:fs/promises';
import http from 'node:http';
import https from 'node:https';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';

export const CONNECT_TIMEOUT = 5_000;
/** The milliseconds that a response may take beyond its wait. */
const RESPONSE_TIMEOUT = 10_000;

async function credentials(env) {
  const files = ['CACERT', 'CERT', 'KEY', 'TOKEN_FILE'].map((name) => env[`CONFIGSYNC_${name}`]);
  const contents = await Promise.all(files.map((path) => (path ? readFile(path, 'utf8') : undefined)));
  const [ca, cert, key = cert, given = env.CONFIGSYNC_TOKEN] = contents;
  const token = given?.replace(/\s/g, '');
  const user = env.CONFIGSYNC_USER;
  const auth = user && !user.includes(':') ? `${user}:${env.CONFIGSYNC_PASSWORD ?? ''}` : user;
  return { options: { ca, cert, key, auth }, headers: token ? { Authorization: `Bearer ${token}` } : {} };
}

/** Sends a request that the relay may hold for `wait` seconds. Only a DELETE keeps the process alive. */
export async function send({ method, url, headers, env, wait = 0 }, signal) {
  const login = await credentials(env);
  signal.throwIfAborted();
  const options = {
    ...login.options,
    method,
    headers: { ...headers, ...login.headers, 'Accept-Encoding': 'gzip' },
    signal,
    agent: false,
    timeout: CONNECT_TIMEOUT,
  };
  const response = await new Promise((resolve, reject) => {
    const request = (url.startsWith('http:') ? http : https).request(`${url}?wait=${wait}s`, options, resolve);
    // This timeout replaces the first once the socket is connected.
    request.setTimeout(1_000 * wait + RESPONSE_TIMEOUT, () => request.destroy(new Error('timed out')));
    if (method === 'GET') request.on('socket', (socket) => socket.unref());
    request.on('error', reject).end();
  });
  const bytes = await buffer(response);
  const body = bytes.length && response.headers['content-encoding'] === 'gzip' ? gunzipSync(bytes) : bytes;
  return { status: response.statusCode, headers: response.headers, body: body.toString() };
}

/** Sends a DELETE. If that fails, the instance's record expires. */
export const signOff = (request) => send(request, AbortSignal.timeout(CONNECT_TIMEOUT)).catch(() => {});
