// The running instances of services: which revision each uses, and which it has rejected.

import { get } from './api.js';
import { h, icon } from './dom.js';
import { keyPage, table } from './parts.js';
import { count, number, timeAgo } from './words.js';

/** @param {ConsumerCommit} one */
const commitLink = (one) => h('a', { href: `#/commits/${one.revision}` }, h('code', one.commit.slice(0, 9)));

/** @param {Consumer} one */
function loaded(one) {
  if (one.canary) return ['Canary for ', h('code', one.canary.slice(0, 9))];
  if (!one.accepted) return 'None';
  const running = one.commits?.running;
  return [
    running ? commitLink(running) : `Revision ${number(one.accepted.revision)}`,
    ', ',
    timeAgo(one.accepted.since),
  ];
}

/** @param {Consumer} one */
function verdict(one) {
  if (one.rejected === undefined)
    return one.state === 'behind' ? [h('span.amber', 'Behind'), h('p.dim', one.reason)] : 'Up to date';
  return [
    h('span.state.refused', icon('refused'), 'Rejected the latest keys'),
    h('p.dim', one.reason),
    ...(one.commits?.suspects ?? []).map((c) => h('p', 'Changed by ', commitLink(c), ` ${c.author}: ${c.title}`)),
    one.commits?.hasMore && h('p.dim', 'Another commit may be the cause, too.'),
    one.rejectedCommit > 0 &&
      h(
        'p',
        h('a', { href: `#/commits/${one.rejectedCommit}` }, 'View the commit'),
        ' · ',
        h('a.button', { href: `#/commits/${one.rejectedCommit}/rollback` }, icon('back'), 'Roll it back'),
      ),
  ];
}

/**
 * Returns the table of instances. Those that have rejected the same keys for the same reason share a row.
 * @param {Consumer[]} list
 */
export function consumerTable(list) {
  /** @type {Map<string | number, Consumer[]>} */
  const groups = new Map();
  for (const [index, one] of list.entries()) {
    const facts = [one.prefix, one.rejected, one.reason, one.accepted?.revision, one.canary];
    const name = one.rejected === undefined ? index : JSON.stringify(facts);
    groups.set(name, [...(groups.get(name) ?? []), one]);
  }
  return table(
    'consumers',
    ['Instance', 'Prefix', 'Loaded', 'State'],
    [...groups.values()].map((group) =>
      h(
        'tr',
        h('th', { scope: 'row' }, group.map(({ instance }) => instance).join(', ')),
        h('td', h('a', { href: keyPage(group[0].prefix) }, h('code', group[0].prefix || '(all)'))),
        h('td.nowrap', loaded(group[0])),
        h('td', verdict(group[0])),
      ),
    ),
  );
}

/**
 * Returns the section about the consumers of a change; nothing if it has none.
 * @param {number} revision @param {string} [key]
 */
export async function consumers(revision, key) {
  const found = await get('consumers', { revision, key });
  const { running = 0, behind = 0, rejected = 0 } = found.totals;
  const total = running + behind + rejected;
  return (
    total > 0 &&
    h(
      'section.apart',
      h(
        'h2',
        `${number(running)} of ${count(total, 'consumer')} ${running === 1 ? 'is' : 'are'} on this revision or later`,
        rejected > 0 && `, ${number(rejected)} rejected it`,
      ),
      consumerTable(found.consumers),
      // The list may be cut off, and one row may stand for many instances behind a relay.
      total > found.consumers.length &&
        h(
          'p.dim.small',
          h('code', 'configsync status -o json'),
          ' lists all rows, and ',
          h('code', 'configsync status --consumers --endpoints RELAY'),
          ' the instances behind a relay.',
        ),
    )
  );
}

/** @type {Page} */
export const fleet = ({ live, query }) =>
  live(async () => {
    const found = await get('consumers', { offset: query.get('offset') ?? '0' });
    return [
      h('header.page', h('h1', count(found.totals.all, 'consumer')), h('p.dim', 'On the prefixes that you can read.')),
      found.totals.all > 0 && consumerTable(found.consumers),
      found.next > 0 && h('p', h('a', { href: `#/consumers?offset=${found.next}`, rel: 'next' }, 'Next page')),
    ];
  });
