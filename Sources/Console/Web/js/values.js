// Shows values: one alone, or an old one beside a new one with the differing part marked.

import { h, icon } from './dom.js';
import { bytes, count } from './words.js';

/** The number of pairs past which the middles of two sequences count as wholly different. */
const COMPARED = 250000;

/**
 * Returns the pieces of two sequences, by their longest common subsequence.
 * @param {string[]} a @param {string[]} b
 */
function align(a, b) {
  let [start, end] = [0, 0];
  while (start < a.length && start < b.length && a[start] === b[start]) start += 1;
  while (end < a.length - start && end < b.length - start && a.at(-1 - end) === b.at(-1 - end)) end += 1;
  const [x, y] = [a.slice(start, a.length - end), b.slice(start, b.length - end)];
  /** @type {{same: boolean, a: string[], b: string[]}[]} */
  const pieces = [];
  /** @param {boolean} same @param {string[]} left @param {string[]} right */
  const push = (same, left, right) => {
    if (pieces.at(-1)?.same !== same) pieces.push({ same, a: [], b: [] });
    pieces.at(-1).a.push(...left);
    pieces.at(-1).b.push(...right);
  };
  if (start) push(true, a.slice(0, start), b.slice(0, start));
  if (x.length * y.length > COMPARED) push(false, x, y);
  else {
    const table = Array.from({ length: x.length + 1 }, () => new Uint16Array(y.length + 1));
    for (let i = x.length - 1; i >= 0; i -= 1) {
      for (let j = y.length - 1; j >= 0; j -= 1)
        table[i][j] = x[i] === y[j] ? table[i + 1][j + 1] + 1 : Math.max(table[i + 1][j], table[i][j + 1]);
    }
    for (let [i, j] = [0, 0]; i < x.length || j < y.length; ) {
      if (x[i] === y[j]) push(true, [x[i++]], [y[j++]]);
      else if (j === y.length || (i < x.length && table[i + 1][j] >= table[i][j + 1])) push(false, [x[i++]], []);
      else push(false, [], [y[j++]]);
    }
  }
  if (end) push(true, a.slice(-end), b.slice(-end));
  return pieces;
}

/**
 * Returns the text of a value, or the part that the server has sent.
 * @param {Value} value
 */
export const textOf = (value) => (typeof value === 'string' ? value : value?.text);
/** @param {Value} value */
export const isDocument = (value) => /\n|^[[{].{80}/.test(textOf(value) ?? '');

/** @type {(value: Value) => Child} */
export function plainValue(value) {
  if (typeof value === 'string') return value || h('span.faint', '(empty)');
  if (!value) return h('span.faint', '–');
  if (value.sealed) return h('span.sealed', icon('lock'), '(sealed)');
  return [value.text, h('span.faint', ` (${bytes(value.bytes)}${value.text ? ' in all' : ', no text'})`)];
}

/**
 * Returns both values with their differing words marked.
 * @type {(old: Value, value: Value) => Child[]}
 */
export function marked(old, value) {
  const [before, after] = [textOf(old), textOf(value)];
  if (!before || !after) return [plainValue(old), plainValue(value)];
  const words = /[\p{L}\p{M}\p{N}]+|\s+|./gu;
  const pieces = align(before.match(words), after.match(words));
  const same = pieces.flatMap((piece) => (piece.same ? piece.a : [])).join('').length;
  // Where nearly all differs, marks of single words would say nothing.
  if (same < 0.2 * Math.max(before.length, after.length)) return [h('del', before), h('ins', after)];
  /** @param {'a' | 'b'} which @param {string} tag */
  const side = (which, tag) =>
    pieces.map((piece) => (piece.same || !piece[which].length ? piece[which].join('') : h(tag, piece[which].join(''))));
  return [side('a', 'del'), side('b', 'ins')];
}

/**
 * Arranges the white space of JSON. Numbers keep every digit, and any other text stays.
 * @param {string} text
 */
export function pretty(text) {
  if (!/^[[{].{80}/.test(text)) return text;
  try {
    JSON.parse(text);
  } catch {
    return text;
  }
  let depth = 0;
  const newLine = () => `\n${'  '.repeat(Math.min(depth, 20))}`;
  return text.replace(/"(?:[^"\\]|\\.)*"|\[\]|\{\}|[[\]{}:,]|\s+/g, (token) => {
    const step = { '[': 1, '{': 1, ',': 0, ']': -1, '}': -1 }[token];
    if (step === undefined) return token === ':' ? ': ' : token.trim();
    depth += step;
    return step < 0 ? newLine() + token : token + newLine();
  });
}

/**
 * Returns the differing lines of two documents, with two lines around them.
 * @param {Value} old @param {Value} value
 */
export function lines(old, value) {
  /** @param {string} kind @param {string} sign @param {Child} text */
  const line = (kind, sign, text) => h(`span.line.${kind}`, h('span.sign', sign), h('span', text));
  const pieces = align(pretty(textOf(old)).split('\n'), pretty(textOf(value)).split('\n'));
  const rows = pieces.map(({ same, a, b }, index) => {
    if (same) {
      const kept = a.map((text) => line('same', ' ', text));
      const head = index === 0 ? 0 : 2;
      const skipped = a.length - head - (index === pieces.length - 1 ? 0 : 2);
      if (skipped > 1) kept.splice(head, skipped, line('skipped', '…', `${count(skipped, 'line')} the same`));
      return kept;
    }
    const pairs = a.length === b.length ? a.map((text, i) => marked(text, b[i])) : [];
    return [
      a.map((text, i) => line('removed', '−', pairs[i]?.[0] ?? text)),
      b.map((text, i) => line('added', '+', pairs[i]?.[1] ?? text)),
    ];
  });
  const isCut = typeof old !== 'string' || typeof value !== 'string';
  return h(
    'pre.lines',
    { tabindex: '0' },
    rows,
    isCut && line('skipped', '…', 'This is a part of a long value. More may differ.'),
  );
}

/**
 * Returns one value beside another, for lists.
 * @param {Value} old @param {Value} value
 */
export function beforeAfter(old, value) {
  const [a, b] = marked(old, value);
  return h(
    'span.pair',
    h('code.before', a),
    h('span.to', { role: 'img', 'aria-label': 'became' }, '→'),
    h('code.after', b),
  );
}
