// One source: where its commits come from, who reconciles it, and "Sync now".

import { get, queryText, send } from '../api.js';
import { fill, h, icon, problem } from '../dom.js';
import { byline, commitLink, counts, issueText, keyPage, needsCard, rolloutCard, subjectLink } from '../parts.js';
import { count, timeAgo } from '../words.js';

/** @param {Sync} sync @param {Source} source */
function outcome(sync, source) {
  const asked = ['Requested ', timeAgo(sync.requestedAt), sync.by && [' by ', h('bdi', sync.by)]];
  const waiting = source.daemon ? 'Waiting for the reconciler…' : 'No reconciler is running. The request is pending.';
  const color = { synced: 'dim', refused: 'red', failed: 'red', held: 'amber' }[sync.outcome] ?? 'amber';
  return [
    h(
      `p.${color}`,
      h('bdi', sync.summary ?? waiting),
      sync.outcome === 'refused' && [': see ', commitLink(sync.commit)],
    ),
    h('p.small.faint', asked),
  ];
}

/** @param {Source} source @param {Sync} [sync] */
function facts(source, sync) {
  const { head } = source;
  /** @type {Record<string, Child>} */
  const known = {
    State: h(source.isHealthy ? 'strong' : 'strong.red', source.stateText),
    'Requested sync': sync && outcome(sync, source),
    Repository: source.repository && h('code', source.repository),
    Branch: source.branch && h('code', source.branch),
    Only: source.only && h('code', source.only.join(', ')),
    'access.yaml': source.access && 'Ignored',
    Reconciler: source.daemon ? h('code', source.daemon) : 'Not running',
    'Last poll': timeAgo(source.lastPoll),
    'Live commit': head ? [commitLink(head.commit), ' ', subjectLink(head)] : 'None yet',
    Committed: timeAgo(head?.committed),
    Applied: timeAgo(head?.time),
    Keys: head && [
      h('a', { href: keyPage(source.prefix) }, count(source.keys, 'key')),
      ' under ',
      h('code', source.prefix),
    ],
  };
  return h(
    'dl.details',
    Object.entries(known).map(([name, value]) => value && [h('dt', name), h('dd', value)]),
  );
}

/** @param {string} name @param {Status} status */
async function draw(name, status) {
  const [{ source, sync }, { commits }] = await Promise.all([
    get('source', { name }),
    get('commits', { source: name, unrelated: 'hidden', limit: 7 }),
  ]);
  const problems = status.report.issues.filter((found) => found.source === name && needsCard(found, [source]));
  return h(
    '.columns',
    h(
      'section',
      (problems.length > 0 || source.rollout) &&
        h(
          'ol.desk',
          problems.map((found) => h('li.stopped', h('span.kind', icon('refused')), h('div', issueText(found)))),
          rolloutCard(source),
        ),
      facts(source, sync),
    ),
    commits.length > 0 &&
      h(
        'section',
        h('h2', 'Recent commits'),
        h(
          'ol.rail.brief.proposed',
          commits.map((c) =>
            h(
              `li.${c.result === 'refused' ? 'waiting' : c.result}`,
              h('span.node'),
              h('div', subjectLink(c), h('p.small.faint', byline(c), ' ', counts(c.counts))),
            ),
          ),
        ),
        h('p', h('a', { href: `#/commits${queryText({ source: name })}` }, 'All commits')),
      ),
  );
}

/** @type {Page} */
export async function source({ part: name, live }) {
  const notice = h('div', { role: 'status' });
  const button = h('button.main', { type: 'button' }, 'Sync now');
  button.onclick = async () => {
    fill(notice, h('p.dim', 'Requesting a sync…'));
    // The store's next revision updates the page, first with the request and then with its result.
    await send('POST', 'sync', { source: name }).then(
      () => fill(notice, h('p.unseen', 'Sync requested')),
      (error) => fill(notice, problem(error)),
    );
  };
  return [
    h(
      'header.page.with-actions',
      h('div', h('p.trail.small', h('a', { href: '#/' }, 'Sources')), h('h1', name), notice),
      h('.actions', button),
    ),
    await live((status) => draw(name, status)),
  ];
}
