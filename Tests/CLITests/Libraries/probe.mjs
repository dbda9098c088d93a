// The test service in Node. services.sh describes it.
import { follow, Reject } from '../../../Clients/node/src/index.js';

function decode({ version, id, password }) {
  if (version === 'raise') throw new TypeError(password);
  if (version === 'reject') throw new Reject('version is not supported');
  return { version, id };
}

const show = ({ version, id }) => console.log(`using ${version} ${id}`);

process.once('SIGTERM', () => process.exit());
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
setInterval(() => settings.current.version === 'exit' && process.exit(1), 100);
