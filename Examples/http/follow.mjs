// Usage: node follow.mjs http://127.0.0.1:2391/config/v1/production/api/
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

const url = process.argv[2];
const instance = process.env.INSTANCE || `${hostname()}:${process.pid}`;
const headers = { "Configsync-Instance": instance, "Configsync-Using": "" };
if (process.env.TOKEN) headers.Authorization = `Bearer ${process.env.TOKEN}`;
let config; // The service reads this once per unit of work.
let stopping = false;

/** Returns a valid configuration, or throws. */
function decode(body) {
  const { version, pool } = JSON.parse(body);
  const size = pool?.size;
  if (typeof version === "string" && version && Number.isInteger(size) && size >= 1 && size <= 1000) {
    return Object.freeze({ version, poolSize: size });
  }
  throw new Error("version must be a string, and pool.size an integer from 1 to 1000");
}

/** Waits for a new version. The headers report the outcome to the relay with the next request. */
async function poll() {
  const response = await fetch(`${url}?wait=60s`, { headers, signal: AbortSignal.timeout(70_000) });
  const body = await response.text();
  if (response.status === 304) return;
  if (response.status !== 200) throw new Error(`${response.status} ${body.trim()}`);
  headers["If-None-Match"] = response.headers.get("ETag");
  try {
    config = decode(body);
    headers["Configsync-Using"] = headers["If-None-Match"];
    console.log(`accepted: version ${config.version}, pool.size ${config.poolSize}`);
  } catch (error) {
    headers["Configsync-Reason"] = encodeURIComponent(error.message);
    console.log(`rejected: ${error.message}`);
  }
}

async function stop() {
  stopping = true;
  // If this fails, the instance's record expires.
  await fetch(url, { method: "DELETE", headers, signal: AbortSignal.timeout(5_000) }).catch(() => {});
  process.exit();
}

process.once("SIGINT", stop).once("SIGTERM", stop);
while (!stopping) {
  try {
    await poll();
  } catch (error) {
    console.log(`poll failed: ${error.cause ?? error}`);
    await sleep(1_000);
  }
}
