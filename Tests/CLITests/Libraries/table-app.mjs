// The service of table_app.py for Node's cluster. A worker is replaced after three requests.
import cluster from 'node:cluster';
import { appendFileSync, existsSync, unlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import { follow } from '../../../Clients/node/src/index.js';

const labels = { server: process.env.SERVER_LABEL };
const settings = await follow(process.env.PREFIX, (keys) => keys, { labels, timeout: 600_000 });
if (settings.current.effect === 'startup') throw new Error('startup');

function supervise() {
  let isStopping = false;
  process.once('SIGTERM', () => {
    isStopping = true;
    cluster.disconnect();
  });
  cluster.on('exit', () => isStopping || cluster.fork());
  cluster.fork();
  cluster.fork();
}

function serve() {
  let requests = 0;
  createServer(async (_, response) => {
    await setTimeout(500);
    const { version, effect } = settings.current;
    appendFileSync(process.env.WORK_LOG, `${version} ${process.pid}\n`);
    if (existsSync(process.env.POISON)) {
      unlinkSync(process.env.POISON);
      throw new Error('a bad request');
    }
    if (effect === 'crash') throw new Error('crash');
    if (effect === 'kill') process.kill(process.pid, 'SIGKILL');
    response.end();
    if (++requests === 3) cluster.worker.disconnect();
  }).listen(Number(process.argv[2]), '127.0.0.1');
}

if (cluster.isPrimary) supervise();
else serve();
