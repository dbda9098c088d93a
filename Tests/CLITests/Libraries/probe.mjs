// The test service in Node. services.sh describes it.
import cluster from 'node:cluster';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { fake, follow, Reject } from '../../../Clients/node/src/index.js';

function decode({ version, id, password }) {
  if (version === 'raise') throw new TypeError(password);
  if (version === 'reject') throw new Reject('version is not supported');
  return { version, id };
}

function show({ version, id }) {
  if (version === 'flaky' && !existsSync(process.env.FAILED)) {
    writeFileSync(process.env.FAILED, '');
    throw new Error('no connection');
  }
  console.log(`using ${version} ${id}`);
}

/** Kills the workers and exits, as the primary of a server does. */
async function stop() {
  for (const worker of Object.values(cluster.workers ?? {})) {
    worker.process.kill('SIGKILL');
    await once(worker, 'exit');
  }
  process.exit();
}

function statusLine({ revision, commit, lastContact, isCanary, lastRejection: last }) {
  const seconds = (time) => Math.floor(time / 1_000);
  const rejection = last ? `${last.revision} ${seconds(last.time)} ${last.reason}` : '-';
  return `${revision} ${commit ?? '-'} ${lastContact ? seconds(lastContact) : '-'} ${isCanary} ${rejection}`;
}

/** Publishes a value that the hook accepts, and one that it rejects. */
async function useDouble() {
  const double = fake({ version: 'v1', id: 1 }, (_, next) => show(next));
  for (const version of ['v2', 'flaky']) {
    console.log(`current ${double.current.version}`);
    await double.publish({ version, id: 1 }).catch((error) => console.log(error instanceof Reject ? 'rejected' : error));
  }
  console.log(`current ${double.current.version}`);
}

if (process.argv[2] === 'fake') {
  await useDouble();
  process.exit();
}
process.once('SIGTERM', stop);
if (process.env.OTHER_PREFIX) await follow(process.env.OTHER_PREFIX, decode);
const settings = await follow(process.argv[2], decode, {
  onChange: (_, next) => show(next),
  savedCopy: process.env.COPY,
  timeout: 1_000 * process.env.TIMEOUT,
});
show(settings.current);
if (process.env.READS) {
  const start = performance.now();
  for (let count = 0; count < 1e6; count++) globalThis.last = settings.current;
  console.log(`read ${performance.now() - start}`);
}
if (process.env.CHILDREN && cluster.isPrimary) cluster.fork();
if (process.env.CONFIGSYNC_ONCE) {
  setTimeout(() => {}, 1_000);
} else {
  setInterval(() => {
    if (['crash', 'exit'].includes(settings.current.version)) process.exit(1);
    if (process.env.STATUS) writeFileSync(process.env.STATUS, statusLine(settings.status));
  }, 100);
}
