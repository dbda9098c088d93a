// Usage: node follow.mjs http://127.0.0.1:2391/config/v1/production/api/ [URL...]
// Examples/README.md lists the environment variables.
import { randomUUID } from "node:crypto";
import { readFile, rename, rm, writeFile } from "node:fs/promises";
import http from "node:http";
import https from "node:https";
import { hostname } from "node:os";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { gunzipSync } from "node:zlib";

// Pauses between polls in milliseconds, before jitter. A canary that is silent for long has crashed.
const MIN_PAUSE = 250;
const MAX_CANARY_PAUSE = 1_000;
const MAX_PAUSE = 5_000;

const { env } = process;
const urls = process.argv.slice(2); // The first is in use.
const stopping = new AbortController();
// Each request acknowledges the previous response with these headers.
const report = { "Configsync-Instance": env.INSTANCE || `${hostname()}:${process.pid}`, "Configsync-Using": "" };
let config; // The service reads this once per unit of work.
let unsaved = null;
let isCanary = false;

/** Returns a valid configuration, or throws. */
function decode(body) {
  const { version, pool } = JSON.parse(body);
  const size = pool?.size;
  if (typeof version === "string" && version && Number.isInteger(size) && size >= 1 && size <= 1000) {
    return Object.freeze({ version, poolSize: size });
  }
  throw new Error("version must be a string, and pool.size an integer from 1 to 1000");
}

function use(body, event) {
  try {
    config = decode(body);
  } catch (error) {
    throw error instanceof SyntaxError ? new Error("invalid JSON") : error; // The parser would quote secrets.
  }
  console.log(`${event}: version ${config.version}, pool.size ${config.poolSize}`);
}

/** Waits for a new version. Returns false if the relay is stale. */
async function poll() {
  const { status, headers, body } = await send("GET", stopping.signal);
  const { etag, "configsync-revision": revision = "0" } = headers;
  if (![200, 304].includes(status) || !etag) {
    throw new Error(`${status} ${status >= 400 ? body.slice(0, 200).trim() : "without ETag"}`);
  }
  const seen = report["Configsync-Seen"];
  report["If-None-Match"] = report["Configsync-Seen"] = etag;
  // A 304 may announce a promotion. Only a 200 may lower the revision, after a restore.
  const held = BigInt(report["Configsync-Revision"] ?? 0);
  if (status === 200 || BigInt(revision) > held) report["Configsync-Revision"] = revision;
  // A cache may repeat a response, and a 304 may respell the ETag.
  if (status === 200 && etag !== seen) {
    try {
      use(body, "accepted");
      unsaved = body;
      report["Configsync-Using"] = etag;
      delete report["Configsync-Reason"];
    } catch (error) {
      unsaved = null;
      report["Configsync-Reason"] = encodeURIComponent(error.message);
      console.log(`rejected: ${error.message}`);
    }
  } else if (report["Configsync-Using"] === seen) {
    report["Configsync-Using"] = etag;
  }
  isCanary = "configsync-candidate" in headers;
  if (env.SAVED_COPY && unsaved && !isCanary) {
    await save(revision).catch((error) => console.log(`save failed: ${error.message}`));
  }
  return !("configsync-stale" in headers);
}

/** Loads the saved copy. It has no ETag, so that the relay recognizes a restart. */
async function restore() {
  const [, revision, body] = (await readFile(env.SAVED_COPY, "utf8")).match(/^(\d+)\n(.*)/s) ?? [];
  if (!revision) throw new Error("the first line is not a revision");
  use(body, "restored");
  report["Configsync-Revision"] = revision;
}

/** Replaces the saved copy atomically. */
async function save(revision) {
  const temporary = `${env.SAVED_COPY}.${randomUUID()}`;
  try {
    await writeFile(temporary, `${revision}\n${unsaved}`, { flag: "wx", mode: 0o600, flush: true });
    await rename(temporary, env.SAVED_COPY);
    unsaved = null;
  } finally {
    await rm(temporary, { force: true });
  }
}

/** Sends a request on a new connection, so that renewed credentials take effect. */
async function send(method, signal) {
  const files = [env.CA_FILE, env.CERT_FILE, env.KEY_FILE, env.TOKEN_FILE];
  const read = (path) => (path ? readFile(path, "utf8") : undefined);
  const [ca, cert, key, token = env.TOKEN] = await Promise.all(files.map(read));
  const headers = { ...report, "Accept-Encoding": "gzip" };
  if (token) headers.Authorization = `Bearer ${token.trim()}`;
  const auth = env.RELAY_USER && `${env.RELAY_USER}:${env.RELAY_PASSWORD ?? ""}`;
  const options = { method, headers, auth, ca, cert, key, signal, agent: false, timeout: 5_000 };
  const response = await new Promise((resolve, reject) => {
    const request = (urls[0].startsWith("http:") ? http : https).request(`${urls[0]}?wait=50s`, options, resolve);
    // This timeout replaces the first once the socket is connected.
    request.setTimeout(60_000, () => request.destroy(new Error("timed out")));
    request.on("error", reject).end();
  });
  const bytes = await buffer(response);
  const body = bytes.length && response.headers["content-encoding"] === "gzip" ? gunzipSync(bytes) : bytes;
  return { status: response.statusCode, headers: response.headers, body: body.toString() };
}

/** Tells the relay, and exits. Call this instead of process.exit(), which can't wait for a request. */
async function stop(code) {
  process.exitCode ||= code;
  if (stopping.signal.aborted) return;
  stopping.abort();
  if (code !== 0) report["Configsync-Exit"] = "failure";
  await send("DELETE", AbortSignal.timeout(5_000)).catch(() => {}); // If this fails, the instance's record expires.
  process.exit();
}

if (urls.length === 0) {
  console.error("usage: follow.mjs URL...");
  process.exit(1);
}
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => stop(0));
process.on("uncaughtException", (error) => {
  console.error(error);
  stop(1);
});
if (env.SAVED_COPY) await restore().catch((error) => console.log(`no saved copy: ${error.message}`));
let pause = MIN_PAUSE;
while (!stopping.signal.aborted) {
  let isCurrent = false;
  try {
    isCurrent = await poll();
    pause = MIN_PAUSE;
  } catch (error) {
    if (stopping.signal.aborted) break;
    console.log(`poll failed: ${urls[0]}: ${error.message || error.code}`);
    pause = Math.min(2 * pause, isCanary ? MAX_CANARY_PAUSE : MAX_PAUSE);
  }
  await sleep(pause * (1 + Math.random()));
  if (!isCurrent && !stopping.signal.aborted) urls.push(urls.shift());
}
