// The sections that make the page of a prefix the page of a service.

import { queryText } from './api.js';
import { consumerTable } from './consumers.js';
import { h, icon } from './dom.js';
import { byline, commitPage, issueText, keyPage, needsCard, staged, subjectLink, table } from './parts.js';
import { plainValue } from './values.js';
import { count } from './words.js';

const RECENT_CHANGES = 5;

/**
 * Returns a key's cell for each other environment. A value that differs is marked.
 * @param {Environment[]} others @param {string} name @param {Value} own
 */
export const otherValues = (others, name, own) =>
  others.map(({ path, rows, isComplete }) => {
    const row = rows.find((one) => one.path === name);
    if (!row) return h('td.dim', isComplete ? 'not set' : h('a', { href: keyPage(path + name) }, 'View'));
    const differs = JSON.stringify(row.value) !== JSON.stringify(own);
    return h('td.value', h('code', differs ? h('mark', plainValue(row.value)) : plainValue(row.value)));
  });

/** @param {Service} service @param {string} path */
export const comparisons = ({ others }, path) =>
  others.map((other, index) => [
    index ? ', ' : ' · Compare with ',
    h('a', { href: `#/compare/prefixes${queryText({ left: other.path, right: path })}` }, other.name),
  ]);

/**
 * Returns the commits that wait for the service, and the problems that hold up its source.
 * @param {Service} service @param {Status} status
 */
export function waiting({ source, waiting }, { sources, report }) {
  const rollout = sources.find(({ name }) => name === source)?.rollout;
  const issues = report.issues.filter(
    (issue) => source && issue.source === source && (!waiting.length || needsCard(issue, sources)),
  );
  return [
    waiting.length > 0 &&
      h(
        'section.notice',
        h('h2', `${count(waiting.length, 'commit is', 'commits are')} waiting`),
        waiting.map((commit) => h('p', h('bdi', commit.subject), ' ', h('span.dim', staged(commit)))),
        h(
          'p',
          h('a', { href: `#/sources/${encodeURIComponent(source)}/rollout` }, rollout?.headline ?? 'View rollout'),
        ),
      ),
    issues.map((issue) => h('section.notice', issueText(issue))),
  ];
}

/** @param {Service} service */
export const instances = ({ instances: { totals, consumers, next } }) =>
  totals.all > 0 &&
  h(
    'section.apart',
    h('h2', count(totals.all, 'instance')),
    consumerTable(consumers),
    next > 0 && h('p', h('a', { href: '#/consumers' }, 'All consumers')),
  );

/** @param {Commit} commit */
export const rollbackButton = (commit) =>
  commit.result === 'applied' &&
  (commit.revertedBy
    ? h('span.dim', 'Rolled back')
    : h('a.button', { href: `${commitPage(commit)}/rollback` }, icon('back'), 'Roll back'));

/** @param {Commit[]} commits @param {string} path */
export function recentChanges(commits, path) {
  const applied = commits.filter(({ result }) => result !== 'waiting' && result !== 'refused');
  return (
    applied.length > 0 &&
    h(
      'section.apart',
      h('h2', 'Recent changes'),
      table(
        'recent',
        ['Commit', 'By', 'Undo'],
        applied
          .slice(0, RECENT_CHANGES)
          .map((c) => h('tr', h('td', subjectLink(c)), h('td.dim', byline(c)), h('td.nowrap', rollbackButton(c)))),
      ),
      h('p.by', h('a', { href: `#/commits${queryText({ path })}` }, 'All changes')),
    )
  );
}
