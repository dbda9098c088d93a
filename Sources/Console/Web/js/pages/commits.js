// The line down the page is the store. A commit on it was applied, and one beside it was not.

import { exportPage, get, queryText } from '../api.js';
import { all, h, icon, more } from '../dom.js';
import { commitLink, commitPage, counts, firstFinding, merger, timeLabel } from '../parts.js';
import { changedValues } from '../values.js';
import { count, day, hour, number, short, timeAgo, zone } from '../words.js';

/** @param {Query} wanted */
const load = (wanted) => get('commits', { unrelated: 'hidden', ...wanted, values: 1 });

/** @param {Commit} c @param {boolean} isNewest true for the newest refusal, whose finding is unfolded */
function entry(c, isNewest) {
  const isRefused = c.result === 'refused';
  const facts = [
    c.commit && h('code', short(c.commit)),
    c.author && [h('bdi', c.author), merger(c), timeAgo(c.committed) && [', committed ', timeAgo(c.committed)]],
    c.source,
    c.note,
    isRefused && h('span.red', 'refused'),
    c.result === 'waiting' && 'waiting',
    c.revertedBy && ['rolled back by ', commitLink(c.revertedBy)],
    c.folder && h('code', c.folder),
  ];
  return h(
    `li.${c.result}${c.revertedBy ? '.undone' : ''}`,
    h('span.at.num', c.revision && !isRefused ? number(c.revision) : h('span.unseen', 'not applied')),
    h('span.node', (isRefused || c.result === 'hand') && icon(c.result)),
    h(
      'div',
      h('a.subject', { href: commitPage(c), 'data-row': true }, c.subject || '(no subject)'),
      h(
        'p.small.dim',
        facts.filter(Boolean).map((fact, index) => [index > 0 && ' · ', fact]),
      ),
      changedValues(c, c.folder),
      c.findings?.[0] &&
        (isNewest ? firstFinding(c) : h('details.rest', h('summary', c.findings[0].message), firstFinding(c))),
    ),
    h('span.sum', counts(c.counts)),
    h('time.small', { datetime: c.time, title: timeLabel(c) }, hour(c.time)),
  );
}

/** @type {(page: CommitList, wanted: Query, lastDay?: string) => Child} */
function days(page, wanted, lastDay = '') {
  const newest = !lastDay && page.commits.find((c) => c.result === 'refused');
  /** @type {HTMLElement[]} */
  const parts = [];
  let today = lastDay;
  for (const c of page.commits) {
    // The store has no time for a change by hand.
    const name = day(c.time) || today;
    if (name !== today) parts.push(h('h2.day', name));
    if (name !== today || !parts.length) parts.push(h('ol.rail'));
    today = name;
    parts.at(-1).append(entry(c, c === newest));
  }
  return [
    parts,
    page.note && h('p.dim', page.note),
    page.next > 0 && more('Show older', async () => days(await load({ ...wanted, after: page.next }), wanted, today)),
  ];
}

/**
 * Returns a field for a time. The address has it in UTC, so that a link means the same to every reader.
 * @param {string} name @param {string} label @param {Query} wanted
 */
function timeField(name, label, wanted) {
  const time = new Date(wanted[name]);
  const value = +time ? new Date(+time - time.getTimezoneOffset() * 60000).toISOString().slice(0, 16) : '';
  return h('label.time', h('span.small.dim', label), h('input', { name, type: 'datetime-local', value }));
}

/** @param {string} name @param {string} value */
function filterValue(name, value) {
  const second = { since: '00', until: '59' }[name];
  return (second && value ? new Date(`${value}:${second}`).toJSON() : value) || null;
}

/** @param {CommitList} found @param {Query} wanted */
function filters(found, wanted) {
  /** @param {string} name @param {string[]} values */
  const pick = (name, values) =>
    h(
      'label',
      h('span.unseen', name),
      h(
        'select',
        { name },
        h('option', { value: '' }, `Any ${name}`),
        values.map((value) =>
          h(
            'option',
            { value, selected: wanted[name] === value },
            name === 'result' && value === 'hand' ? 'manual' : value,
          ),
        ),
      ),
    );
  const form = h(
    'form.filters',
    { role: 'search', 'aria-label': 'Filter commits' },
    pick('source', found.sources),
    pick('author', found.authors),
    pick('result', ['applied', 'refused', 'waiting', 'restored', 'hand']),
    h(
      'label.grow',
      h('span.unseen', 'Path'),
      h('input', { name: 'path', type: 'search', placeholder: 'Path, such as production/api', value: wanted.path }),
    ),
    timeField('since', 'From', wanted),
    timeField('until', 'To', wanted),
    found.hasUnrelated &&
      h(
        'label.small',
        h('input', { name: 'unrelated', type: 'checkbox', value: 'shown', checked: wanted.unrelated === 'shown' }),
        " Include other sources' commits",
      ),
    h('span.small.dim', `Time zone: ${zone}`),
    h('a', { href: exportPage(wanted) }, 'Export CSV'),
    Object.keys(wanted).length > 0 && h('a', { href: '#/commits' }, 'Clear'),
  );
  const apply = () => {
    const fields = [...new FormData(form)].map(([name, value]) => [name, filterValue(name, String(value))]);
    location.hash = `/commits${queryText(Object.fromEntries(fields))}`;
  };
  form.onsubmit = (event) => event.preventDefault();
  form.onchange = apply;
  // A time changes with each digit that is typed, so it counts only when it is finished.
  for (const field of all('.time input', form)) {
    field.onkeydown = (event) => (event.key === 'Enter' ? apply() : undefined);
    field.onchange = (event) => {
      event.stopPropagation();
      field.onblur = apply;
    };
  }
  return form;
}

/** @param {CommitList} found @param {Query} wanted */
function timeline(found, wanted) {
  if (!found.commits.length && !found.next && !found.note)
    return h('.empty', h('h2', 'No commits'), h('p.dim', 'New commits appear here automatically.'));
  const { applied = 0, ...others } = found.totals;
  return [
    !wanted.path &&
      applied > 0 &&
      h(
        'p.dim.lead',
        `${count(applied, 'commit')} applied`,
        Object.entries(others).map(([result, n]) => `, ${number(n)} ${result === 'hand' ? 'manual' : result}`),
      ),
    h(
      '.rail-heads.small.faint',
      { 'aria-hidden': 'true' },
      h('span', 'Revision'),
      h('span'),
      h('span', 'Commit'),
      h('span.sum', 'Keys'),
      h('span.last', 'Synced'),
    ),
    h('.timeline', days(found, wanted)),
  ];
}

/** @type {Page} */
export async function commits({ query, status, live }) {
  const wanted = Object.fromEntries(query);
  const first = await load(wanted);
  // A search by path reads the keys of many commits, so it is not repeated.
  const list = await live(async (now) => timeline(now === status || wanted.path ? first : await load(wanted), wanted));
  return [h('header.page', h('h1', 'Commits')), filters(first, wanted), list];
}
