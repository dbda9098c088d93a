/** A configuration that is replaced as a whole after each valid commit. */
export interface Live<T> {
  /** The latest valid value. Read it once per request, since the next read may give another. */
  readonly current: T;
  /** True if no relay had a valid version at the start. */
  readonly startedFromCopy: boolean;
  /** Stops following, and signs off. With `failed`, a canary fails its rollout. */
  close(outcome?: { failed?: boolean }): Promise<void>;
}

export interface Options<T> {
  /** Runs before each swap. An exception rejects the version. */
  onChange?: (old: T, next: T) => unknown;
  /** A file for the last accepted version, including its secrets in plaintext. */
  savedCopy?: string;
  /** The labels by which a rollout's steps select this instance. */
  labels?: Record<string, string>;
  /** The exact name of this process, instead of `HOST:PID`. */
  instance?: string;
  /** The milliseconds to wait for a valid version, or `Infinity`. Default: 30,000. */
  timeout?: number;
  /** The `CONFIGSYNC_` variables. Default: `process.env`. */
  env?: Record<string, string | undefined>;
  /** Gets rejections and connection errors. Default: `console.error`. */
  log?: (message: string) => void;
}

/**
 * Resolves to a prefix's configuration once it is valid, and keeps it current. That does not keep the process alive.
 *
 * @param decode Turns the parsed JSON into the service's type. Any exception rejects the version.
 * An integer that a number can't hold exactly is a bigint.
 * @throws {Unavailable} if there is no valid version.
 */
export function follow<T>(
  prefix: string,
  decode: (keys: unknown) => T | Promise<T>,
  options?: Options<T>,
): Promise<Live<T>>;

/** Returns a configuration that never changes, for unit tests. */
export function fixed<T>(value: T): Live<T>;

/** Rejects a version. The message is logged and sent to the relay, so it must quote no value. */
export class Reject extends Error {}

/** There is no valid configuration to start with. */
export class Unavailable extends Error {}
