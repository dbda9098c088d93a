// The tree of keys, which asks for one folder at a time, and the search beside it.

import { get } from './api.js';
import { all, asYouType, fill, h, icon, more, problem } from './dom.js';
import { keyPage } from './parts.js';
import { summary } from './search.js';
import { plainValue } from './values.js';
import { number } from './words.js';

/**
 * The folders that the reader has opened. They stay open from page to page.
 * @type {Set<string>}
 */
const opened = new Set();
/** @typedef {{path: string, at?: number}} Choice the key or folder that the page shows */

/** @type {(under: string, choice: Choice, after?: string) => Promise<Child>} */
async function level(under, choice, after = null) {
  const page = await get('keys', { under, at: choice.at, after });
  return [
    await Promise.all(page.rows.map((row) => node(row, under, choice))),
    page.next && more('Show more', () => level(under, choice, page.next), 'li'),
  ];
}

/** @type {(row: KeyRow, under: string, choice: Choice) => Promise<Child>} */
async function node({ path, keys }, under, choice) {
  const name = path.slice(under.length).replace(/(.)\/$/, '$1') || '(this path)';
  const link = h(
    'a',
    { href: keyPage(path, choice.at), 'aria-current': path === choice.path && 'true' },
    h('bdi', name),
    keys > 0 && h('span.num.faint', number(keys)),
  );
  if (!keys) return h('li.node.leaf', link);
  const toggle = h('button.fold', { type: 'button', 'aria-label': `Open ${name}`, tabindex: '-1' });
  const below = h('ul');
  /** @param {boolean} open */
  async function unfold(open) {
    toggle.ariaExpanded = String(open);
    const rows = open && (await level(path, choice).catch((error) => h('li', problem(error))));
    fill(below, toggle.ariaExpanded === 'true' && rows);
  }
  toggle.onclick = () => {
    const open = toggle.ariaExpanded !== 'true';
    opened[open ? 'add' : 'delete'](path);
    return unfold(open);
  };
  await unfold(opened.has(path) || choice.path.startsWith(path));
  return h('li', h('.node', toggle, link), below);
}

/** @param {KeyboardEvent} event */
function walk(event) {
  const links = all('.tree a, .tree .more');
  const item = document.activeElement.closest('li');
  const [toggle] = all('.fold', item);
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (step) links[links.findIndex((link) => link.matches(':focus')) + step]?.focus();
  else if (toggle && event.key === (toggle.ariaExpanded === 'true' ? 'ArrowLeft' : 'ArrowRight')) toggle.click();
  else if (event.key === 'ArrowLeft') item.parentElement.closest('li')?.querySelector('a').focus();
  else return;
  event.preventDefault();
}

/** @param {Choice} choice @param {Visit} visit */
export async function pane(choice, { status, live }) {
  const draw = async () => h('ul.tree', { onkeydown: walk }, await level(status.root, choice));
  const tree = await (choice.at ? draw() : live(draw));
  const found = h('.found');
  const input = h('input', {
    type: 'search',
    placeholder: 'Search keys and values',
    'aria-label': 'Search keys and values',
    autocomplete: 'off',
    spellcheck: 'false',
  });
  asYouType(
    input,
    async (q) => {
      const hits = q ? await get('search', { q, at: choice.at }) : null;
      tree.hidden = Boolean(hits);
      fill(
        found,
        hits && [
          h('p.small.faint', { role: 'status' }, summary(hits)),
          hits.keys.map((hit) =>
            h('a', { href: keyPage(hit.path, choice.at) }, h('code', hit.path), h('code.value', plainValue(hit.value))),
          ),
        ],
      );
    },
    found,
  );
  return h('nav.pane', { 'aria-label': 'Keys' }, h('.search-box', icon('search'), input), found, tree);
}
