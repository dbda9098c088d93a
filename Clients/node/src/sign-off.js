// Sends the DELETE of a process that is exiting, and can no longer wait for a socket.

import { parentPort, workerData } from 'node:worker_threads';
import { signOff } from './request.js';

const { requests, done } = workerData;
await Promise.all(requests.map(signOff));
Atomics.store(done, 0, 1);
Atomics.notify(done, 0);
parentPort.close();
