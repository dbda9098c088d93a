// The services by environment, for the home page.

import { get } from './api.js';
import { h, icon, more } from './dom.js';
import { keyPage, table } from './parts.js';
import { count, number, timeAgo } from './words.js';

/** The class, the icon and the words of each state. */
const STATES = {
  problem: ['refused', 'refused', 'Needs attention'],
  rollout: ['blue', 'clock', 'Rolling out'],
  healthy: ['running', 'check', 'Healthy'],
  unknown: ['dim', '', 'Unknown'],
};

/** @param {ServiceCell} cell */
const differences = ({ differences: n, baseline }) =>
  n !== undefined && (n ? count(n, 'difference') : 'No differences') + (baseline ? ` from ${baseline}` : '');

/** @param {ServiceCell} [cell] */
function serviceCell(cell) {
  if (!cell) return h('td.absent.faint', '–');
  const { environment, path, state, instances, change } = cell;
  const [look, image, words] = STATES[state];
  return h(
    'td',
    h(
      'a',
      { href: keyPage(path), title: path },
      h('span.environment', environment),
      h(`span.state.${look}`, image && icon(image), words),
      h('span.dim', ` · ${instances ? count(instances, 'instance') : 'no instances'}`),
    ),
    change &&
      h(
        'p.small.dim.change-line',
        change.time && [timeAgo(change.time), ': '],
        h('a', { href: `#/commits/${change.revision}` }, change.subject ?? `Revision ${number(change.revision)}`),
      ),
    h('p.small.dim', differences(cell)),
  );
}

/** @type {(page: Overview, known?: string[]) => Child} */
function matrix({ rows, total, next }, known = []) {
  const columns = [...new Set([...known, ...rows.flatMap(({ cells }) => cells.map((cell) => cell.environment))])];
  return [
    h(
      '.sideways',
      table(
        'services',
        ['Service', ...columns],
        rows.map(({ name, cells }) =>
          h(
            'tr',
            h('th', { scope: 'row' }, h('a', { href: keyPage(cells[0].path), 'data-row': true }, name)),
            columns.map((column) => serviceCell(cells.find(({ environment }) => environment === column))),
          ),
        ),
      ),
    ),
    next > 0 &&
      more(`Show more (${number(total - next)} remaining)`, async () =>
        matrix(await get('services', { after: next }), columns),
      ),
  ];
}

/** Returns nothing if the user can read no service. */
export async function services() {
  const page = await get('services');
  return (
    page.total > 0 &&
    h(
      'section',
      h('h2', 'Services'),
      !page.isComplete && h('p.dim.lead', 'There are too many to list all. Search for the others.'),
      matrix(page),
    )
  );
}
