// The name under which a process appears in `status`, `wait` and rollouts.

import cluster from 'node:cluster';
import { hostname } from 'node:os';
import { threadId } from 'node:worker_threads';

/** The number of this thread's followers of each prefix, since a relay needs a name for each. */
const counts = new Map();

/** Returns the headers. A cluster's workers also name their primary, and are canaries together with it. */
export function identity(prefix, { instance, env, labels }) {
  counts.set(prefix, (counts.get(prefix) ?? 0) + 1);
  const number = (threadId ? `#t${threadId}` : '') + (counts.get(prefix) > 1 ? `#${counts.get(prefix)}` : '');
  const name = (instance || env.CONFIGSYNC_INSTANCE || hostname()) + number;
  const parent = cluster.isWorker ? process.ppid : process.pid;
  const headers = {
    // Workers share their environment, so only a name from the code can do without a PID.
    'Configsync-Instance': instance && !cluster.isWorker ? name : `${name}:${process.pid}`,
    'Configsync-Parent': String(instance ? 0 : parent),
  };
  const pairs = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  if (pairs.length > 0) headers['Configsync-Labels'] = pairs.join(',');
  return headers;
}
