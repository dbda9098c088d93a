// Numbers and times as people read them.

import { h } from './dom.js';

export const number = new Intl.NumberFormat('en').format;
/** @param {number} n @param {string} one */
export const count = (n, one, many = `${one}s`) => `${number(n)} ${n === 1 ? one : many}`;
/** @param {string} commit */
export const short = (commit) => commit.slice(0, 9);

/** @param {number} n */
export function bytes(n) {
  const unit = Math.min(4, Math.floor(Math.log2(Math.max(1, n)) / 10));
  const size = n / 1024 ** unit;
  return `${size.toFixed(size < 10 && unit > 0 ? 1 : 0)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][unit]}`;
}

/** @param {number} seconds */
export function span(seconds) {
  if (seconds < 60) return `${Math.max(0, Math.round(seconds))} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  return seconds < 86400 ? `${Math.floor(seconds / 3600)} h` : count(Math.floor(seconds / 86400), 'day');
}

/**
 * Returns a duration without rounding it.
 * @param {number} seconds
 */
export const duration = (seconds) =>
  [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60]
    .flatMap((n, index) => (n ? `${n} ${['h', 'min', 's'][index]}` : []))
    .join(' ') || '0 s';

let offset = 0;
const clock = () => Date.now() + offset;
/**
 * Makes the server's time count, since the reader's may be wrong.
 * @param {string} now
 */
export function setClock(now) {
  offset = Date.parse(now) - Date.now();
}

/**
 * A commit may name a time that no calendar has.
 * @type {(options: Intl.DateTimeFormatOptions) => (time: string | number) => string}
 */
function format(options) {
  const known = new Intl.DateTimeFormat('en-GB', options);
  return (time) => (Number.isNaN(+new Date(time)) ? '' : known.format(new Date(time)));
}
export const when = format({
  day: 'numeric',
  month: 'short',
  year: 'numeric',
  hour: '2-digit',
  minute: '2-digit',
  timeZoneName: 'short',
});
/** The name of the reader's time zone. */
export const zone = new Intl.DateTimeFormat().resolvedOptions().timeZone;
export const hour = format({ timeStyle: 'short' });
const dayName = format({ dateStyle: 'full' });

/** @param {string} time */
export function day(time) {
  const name = dayName(time);
  return { [dayName(clock())]: 'Today', [dayName(clock() - 86400000)]: 'Yesterday' }[name] ?? name;
}

/**
 * Returns how long ago, with the exact time on hover.
 * @param {string} [time]
 */
export function timeAgo(time) {
  const seconds = (clock() - Date.parse(time)) / 1000;
  return (
    when(time) && h('time', { datetime: time, title: when(time) }, seconds < 60 ? 'just now' : `${span(seconds)} ago`)
  );
}
