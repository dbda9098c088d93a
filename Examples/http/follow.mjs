// Usage: node follow.mjs http://127.0.0.1:2391/config/v1/production/api/ [URL...]
// Examples/README.md lists the environment variables.
import { follow, Reject } from '../../Clients/node/src/index.js';

function decode({ version, pool }) {
  const size = pool?.size;
  if (typeof version === 'string' && version && Number.isInteger(size) && size >= 1 && size <= 1000) {
    return Object.freeze({ version, poolSize: size });
  }
  throw new Reject('version must be a string, and pool.size an integer from 1 to 1000');
}

const show = (event, config) => console.log(`${event}: version ${config.version}, pool.size ${config.poolSize}`);

const urls = process.argv.slice(2).map((url) => url.split('/config/v1/'));
if (urls.length === 0) {
  console.error('usage: follow.mjs URL...');
  process.exit(1);
}
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit());
const { env } = process;
const settings = await follow(decodeURIComponent(urls[0][1]), decode, {
  onChange: (_, config) => show('accepted', config),
  savedCopy: env.SAVED_COPY,
  instance: env.INSTANCE,
  timeout: Infinity,
  log: console.log,
  env: {
    CONFIGSYNC_RELAYS: urls.map(([relay]) => relay).join(),
    CONFIGSYNC_CACERT: env.CA_FILE,
    CONFIGSYNC_CERT: env.CERT_FILE,
    CONFIGSYNC_KEY: env.KEY_FILE,
    CONFIGSYNC_TOKEN: env.TOKEN,
    CONFIGSYNC_TOKEN_FILE: env.TOKEN_FILE,
    CONFIGSYNC_USER: env.RELAY_USER,
    CONFIGSYNC_PASSWORD: env.RELAY_PASSWORD,
  },
});
show(settings.startedFromCopy ? 'restored' : 'accepted', settings.current);
// A real service has a server that keeps it alive.
setInterval(() => {}, 60_000);
