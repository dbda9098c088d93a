// The Node library's requests and status, in situations that are slow to bring about with a real relay.
import assert from 'node:assert/strict';
import dns from 'node:dns';
import { mkdtempSync, readFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { fake, follow, Reject } from '../../../Clients/node/src/index.js';
import { startStub } from './node-stub.mjs';

const RETRY_SECONDS = 20;
const decode = (keys) => keys.version;
const log = () => {};
const refuse = () => {
  throw new Reject('not now');
};

/** Returns a function that advances the library's clock to the next retry. */
function mockClock(t) {
  const uptime = process.uptime.bind(process);
  let offset = 0;
  t.mock.method(process, 'uptime', () => uptime() + offset);
  return () => {
    offset += RETRY_SECONDS;
  };
}

/** Starts two stubs behind one name, whose addresses change their order with each lookup. */
async function sharedName(t) {
  const first = await startStub(t);
  const second = await startStub(t, '127.0.0.2', first.port);
  const addresses = [{ address: '127.0.0.2' }, { address: '127.0.0.1' }];
  t.mock.method(dns, 'lookup', (_host, _options, done) => done(null, addresses.reverse()));
  return { first, second, env: { CONFIGSYNC_RELAYS: `http://relays.test:${first.port}` } };
}

test('an invalid setting is named', async () => {
  await assert.rejects(follow('/a/', decode, { env: { CONFIGSYNC_PROGRAM: 'a b' } }), /CONFIGSYNC_PROGRAM/);
  await assert.rejects(follow('/a/', decode, { env: {}, program: 'a'.repeat(64) }), /option program/);
  await assert.rejects(follow('/a/', decode, { env: { CONFIGSYNC_ONCE: 'yes' } }), /CONFIGSYNC_ONCE/);
});

test('a job reads once, saves its copy out of Git, and signs off', async (t) => {
  const stub = await startStub(t);
  const directory = `${mkdtempSync(`${tmpdir()}/copy`)}/.config-cache`;
  const env = { ...stub.env, CONFIGSYNC_ONCE: 'True', CONFIGSYNC_PROGRAM: 'report' };
  const [live, { headers }] = await Promise.all([
    follow('/a/', decode, { env, log, instance: 'job', savedCopy: `${directory}/a` }),
    stub.answer(200),
  ]);
  assert.equal(headers.prefer, 'commit');
  assert.equal(statSync(directory).mode & 0o777, 0o700);
  assert.equal(readFileSync(`${directory}/.gitignore`, 'utf8'), '*\n');
  const [last] = await Promise.all([stub.answer(400), live.close()]);
  assert.equal(last.method, 'DELETE');
  assert.equal(last.headers['configsync-outcome'], 'clean');
  for (const sent of [headers, last.headers]) {
    assert.equal(sent['configsync-job'], 'job');
    assert.equal(sent['configsync-program'], 'report');
    assert.equal(sent['configsync-instance'], undefined);
  }
});

test('a failed start is an error only if it has rejected the keys', async (t) => {
  for (const [status, outcome] of [
    [200, 'error'],
    [404, 'unknown'],
  ]) {
    const stub = await startStub(t);
    const failure = assert.rejects(follow('/a/', refuse, { env: stub.env, log, timeout: 0 }), /no valid/);
    await stub.answer(status);
    const headers = await stub.signOff();
    assert.equal(headers['configsync-exit'], 'failure');
    assert.equal(headers['configsync-outcome'], outcome);
    await failure;
  }
});

test('a rejected candidate is retried only after its promotion, also without a relay', async (t) => {
  const skipToRetry = mockClock(t);
  const stub = await startStub(t);
  const onChange = t.mock.fn(() => {}, refuse, { times: 2 });
  const messages = [];
  const options = { env: stub.env, onChange, log: (message) => messages.push(message) };
  const [live] = await Promise.all([follow('/a/', decode, options), stub.answer(200, 1)]);
  await stub.answer(200, 2, { 'Configsync-Candidate': 'b' });
  const poll = await stub.next();
  skipToRetry();
  poll.respond(304, 2, { 'Configsync-Candidate': 'b' });
  const promotion = await stub.next();
  assert.equal(onChange.mock.callCount(), 1);
  promotion.respond(304, 2, { 'Configsync-Commit': 'b' });

  const capped = await stub.next();
  assert.equal(onChange.mock.callCount(), 2);
  assert.ok(Number(capped.url.match(/wait=(\d+)s/)[1]) <= RETRY_SECONDS);
  assert.deepEqual([live.status.revision, live.status.lastRejection.revision], [1, 2]);
  skipToRetry();
  capped.respond(503);
  const { headers } = await stub.next();
  assert.deepEqual([headers['configsync-using'], headers['configsync-reason']], ['"2"', undefined]);
  assert.deepEqual([live.current, live.status.revision, live.status.commit], [2, 2, 'b']);
  assert.equal(messages.filter((message) => message === 'rejected: not now').length, 1);
  await Promise.all([live.close(), stub.signOff()]);
});

test('a stale address is left, and is no contact', async (t) => {
  const { first, second, env } = await sharedName(t);
  const [live] = await Promise.all([
    follow('/a/', decode, { env, log }),
    first.answer(200, 1, { 'Configsync-Stale': '9' }),
  ]);
  const before = live.status;
  const { headers } = await second.answer(200, 2, { 'Configsync-Candidate': 'b' });
  assert.equal(headers.host, `relays.test:${first.port}`);
  await second.next();
  assert.deepEqual([before.lastContact, before.isCanary, live.status.isCanary], [null, false, true]);
  assert.ok(live.status.lastContact instanceof Date);
  await Promise.all([live.close(), second.signOff()]);
});

test('a start leaves an address that hangs', async (t) => {
  const { second, env } = await sharedName(t);
  const [live] = await Promise.all([follow('/a/', decode, { env, log, timeout: 4_000 }), second.answer(200)]);
  await Promise.all([live.close(), second.signOff()]);
});

test('a fake runs the hook, and swaps or rejects', async () => {
  const live = fake(1, async (_, next) => next > 2 && refuse());
  await live.publish(2);
  await assert.rejects(live.publish(3), Reject);
  assert.deepEqual([live.current, live.status.revision, live.status.lastRejection.revision], [2, 2, 3]);
});
