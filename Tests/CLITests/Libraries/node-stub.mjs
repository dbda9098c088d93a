// A stand-in for a relay, whose requests a test answers one by one.
import { on, once } from 'node:events';
import { createServer } from 'node:http';

/**
 * Listens until the test ends.
 * @param {import('node:test').TestContext} test
 * @param {string} address
 * @param {number} port
 */
export async function startStub(test, address = '127.0.0.1', port = 0) {
  const server = createServer().listen(port, address);
  const requests = on(server, 'request');
  await once(server, 'listening');
  test.after(() => server.close().closeAllConnections());
  const stub = {
    port: server.address().port,
    env: { CONFIGSYNC_RELAYS: `http://${address}:${server.address().port}` },
    /** Resolves to the next request, with a function that answers it. */
    async next() {
      const [{ method, url, headers }, response] = (await requests.next()).value;
      /** @type {(status: number, revision?: number, extra?: Record<string, string>) => void} */
      const respond = (status, revision = 1, extra = {}) => {
        response.writeHead(status, { ETag: `"${revision}"`, 'Configsync-Revision': revision, ...extra });
        response.end(JSON.stringify({ version: revision }));
      };
      return { method, url, headers, respond };
    },
    /** Answers the next request, and resolves to it. */
    async answer(...response) {
      const request = await stub.next();
      request.respond(...response);
      return request;
    },
    /** Skips polls, answers the sign-off, and resolves to its headers. */
    async signOff() {
      for (;;) {
        const request = await stub.next();
        if (request.method !== 'DELETE') continue;
        request.respond(204);
        return request.headers;
      }
    },
  };
  return stub;
}
