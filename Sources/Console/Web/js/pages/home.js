// The things that wait for a person, then everything else.

import { get } from '../api.js';
import { consumerTable } from '../consumers.js';
import { command, h, icon } from '../dom.js';
import {
  byline,
  commitLink,
  counts,
  firstFinding,
  keyPage,
  linePage,
  sourceLink,
  subjectLink,
  table,
} from '../parts.js';
import { plainValue } from '../values.js';
import { count, number, timeAgo } from '../words.js';

/**
 * The icon and the words of each state.
 * @type {Record<string, string[]>}
 */
const states = {
  running: ['check', 'In step'],
  refused: ['refused', 'Newest commit refused'],
  drifted: ['drifted', 'Changed by hand'],
  suspended: ['suspended', 'Suspended'],
  stopped: ['refused', 'Stopped'],
  frozen: ['suspended', 'Frozen'],
  stale: ['drifted', 'Out of date'],
  rejected: ['refused'],
};

/** @type {Record<string, (item: Attention, source?: Source) => Child>} */
const cases = {
  refused: ({ commit: c }, source) => [
    h('h2', '“', subjectLink(c), '” was refused'),
    h(
      'p.dim',
      byline(c),
      ` in ${c.source}. `,
      source?.head && ['Services keep ', commitLink(source.head.commit), ', the last good one.'],
    ),
    firstFinding(c),
    c.files &&
      c.findings?.[0] &&
      h(
        'a.button.fix',
        { href: linePage(c.findings[0], c.files), target: '_blank', rel: 'noreferrer' },
        'Fix at the forge',
      ),
  ],
  drifted: (item, source) => [
    h('h2', `${item.count ? count(item.count, 'key') : 'Keys'} changed by hand`),
    h('p.dim', timeAgo(item.since), ` in ${item.source}. `, !item.keys?.length && item.message),
    item.keys?.map((key) =>
      h(
        'p.drift',
        h('a', { href: keyPage(key.key) }, h('code', key.key)),
        h(
          'span',
          key.committed !== undefined && ['commit says ', h('code.said', plainValue(key.committed)), ', '],
          'services read ',
          h('code.said.other', plainValue(key.live)),
          key.by && [' by ', h('bdi', key.by)],
        ),
      ),
    ),
    h(
      'details.act',
      h('summary', 'Keep or put back'),
      h('p', 'To keep it, commit the new value. To put the old one back:'),
      command`configsync apply --repo ${source?.url ?? '.'} --source ${item.source}`,
    ),
  ],
  suspended: (item, source) => [
    cases.other(item, source),
    h(
      'details.act',
      h('summary', 'Resume'),
      command`configsync resume --source ${item.source} --reason 'the reason is gone'`,
    ),
  ],
  rejected: (item) => [
    h('h2.lead', `${count(item.count, 'consumer has', 'consumers have')} rejected the newest keys`),
    consumerTable(item.consumers),
  ],
  other: (item, source) => [
    h(
      'h2',
      `${item.source} is ${states[item.kind][1].toLowerCase()}`,
      source?.waiting > 0 && `, ${count(source.waiting, 'commit waits', 'commits wait')}`,
    ),
    h('p.dim', timeAgo(item.since), item.message && [', ', h('bdi', item.message)]),
  ],
};

/** @param {Source} source */
function stateOf({ state, waiting, daemon }) {
  const isIdle = state === 'running' && (waiting > 0 || !daemon);
  const [image, text] = isIdle ? ['suspended', waiting ? 'Behind' : 'No reconciler is known'] : states[state];
  return h(`span.state.${state}`, icon(image), text);
}

/** @param {Status} status */
function sources(status) {
  if (!status.sourceCount && status.hidesSources)
    return h('p.dim', 'Commits show to people who may read the records in ', h('code', '/.configsync/sources/'), '.');
  if (!status.sourceCount) {
    return h(
      '.first',
      h(
        'p.dim',
        'No commit has arrived yet. If a reconciler runs, its log says why. Else make a repository, commit it, and follow it:',
      ),
      command`configsync init my-config`,
      command`configsync run --repo my-config --endpoints ${status.health.members.map((member) => member.address).join(',')}`,
    );
  }
  return [
    table(
      'sources',
      ['Source', 'State', 'The store holds', 'Since', 'Behind', 'Keys'],
      status.sources.map((source) =>
        h(
          'tr',
          h('th', { scope: 'row' }, sourceLink(source.name)),
          h('td', stateOf(source)),
          h('td.subject', source.head ? subjectLink(source.head) : 'No commit'),
          h('td.nowrap.dim', timeAgo(source.head?.time)),
          h('td.nowrap.dim', source.waiting ? count(source.waiting, 'commit') : '–'),
          h('td.num', h('a', { href: keyPage(source.prefix) }, number(source.keys))),
        ),
      ),
    ),
    status.sourceCount > status.sources.length &&
      h('p.dim', h('code', 'configsync status'), ` lists all ${number(status.sourceCount)}.`),
  ];
}

/** @param {Status} status */
function answer({ attentionCount: n, health, sources, hidesSources, keys }) {
  if (n)
    return `${['One', 'Two', 'Three', 'Four', 'Five'][n - 1] ?? n} ${n > 1 ? 'things wait' : 'thing waits'} for someone`;
  if (!health.quorum.writable || health.quorum.up < health.quorum.of || health.members.some((m) => m.alarms.length))
    return 'The cluster needs someone';
  if (!sources.length)
    return hidesSources || keys ? `You can read ${count(keys, 'key')}` : 'The store is ready and empty';
  return hidesSources || sources.some((source) => source.waiting || !source.daemon)
    ? 'Nothing waits for you'
    : 'Nothing waits. Every source is in step.';
}

/** @param {Status} status */
async function draw(status) {
  const { commits } = await get('commits', { result: 'applied', limit: 7 });
  const { up, of } = status.health.quorum;
  const desk = status.attention.map((item) =>
    h(
      `li.${item.kind}`,
      h('span.kind', icon(states[item.kind][0])),
      h(
        'div',
        (cases[item.kind] ?? cases.other)(
          item,
          status.sources.find(({ name }) => name === item.source),
        ),
      ),
    ),
  );
  const applied = commits.map((c) =>
    h('li.applied', h('span.node'), h('div', subjectLink(c), h('p.small.faint', byline(c), ' ', counts(c.counts)))),
  );
  return [
    h('header.page', h('h1', answer(status))),
    h(
      '.columns',
      h('div', desk.length > 0 && h('ol.desk', desk), h('section', h('h2', 'Sources'), sources(status))),
      h(
        'div',
        h(
          'section',
          h('h2', 'Cluster'),
          h('p', h('a', { href: '#/cluster' }, `${up} of ${count(of, 'member')} up`)),
          h('p.dim', `${count(status.keys, 'key')} at revision ${number(status.revision)}`),
        ),
        applied.length > 0 &&
          h(
            'section',
            h('h2', 'Last applied'),
            h('ol.rail.brief', applied),
            h('p', h('a', { href: '#/commits' }, 'All commits')),
          ),
      ),
    ),
  ];
}

/** @type {Page} */
export const home = ({ live }) => live(draw);
