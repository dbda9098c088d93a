// The sections that make the page of a prefix the page of a service.

import { get, queryText } from './api.js';
import { consumerTable } from './consumers.js';
import { h, icon } from './dom.js';
import { byline, commitPage, issueText, keyPage, needsCard, staged, subjectLink, table } from './parts.js';
import { changedValues, isEditable, plainValue } from './values.js';
import { count } from './words.js';

const RECENT_CHANGES = 5;
/** Milliseconds for which the page waits for the repository, before it is shown without marks. */
const MARKS_WAIT = 2000;

/**
 * Returns a function that gets the definitions under some prefixes. It asks again only when a source has moved.
 * @returns {(paths: string[], status: Status) => Promise<Definitions>}
 */
export function definitionCache() {
  let known = { facts: '', found: Promise.resolve(/** @type {Definitions} */ (new Map())) };
  /** @param {string[]} paths */
  async function load(paths) {
    const rows = [];
    // The repository serves one request at a time, and a user may lack the permission for it.
    for (const path of paths) rows.push(...(await get('definitions', { path }).catch(() => [])));
    return new Map(rows.map((row) => [row.key, row]));
  }
  return (paths, { sources }) => {
    const facts = JSON.stringify([paths, sources.map(({ head }) => head?.revision)]);
    const asked = sources.some(({ hasRepository }) => hasRepository) ? paths : [];
    if (facts !== known.facts) known = { facts, found: load(asked) };
    return Promise.race([known.found, new Promise((done) => setTimeout(done, MARKS_WAIT, new Map()))]);
  };
}

/**
 * Returns a cell that links to the edit of its key. One that is not set offers the value of another key.
 * @type {(key: string, content: Child, facts?: {copy?: string, value?: Value, definition?: Definition}) => HTMLElement}
 */
export const editableCell = (key, content, { copy, value = '', definition } = {}) =>
  h(
    'td.value',
    h(
      'a.edit',
      { href: `#/edit${queryText({ key, copy })}`, title: `Edit ${key}` },
      content,
      isEditable(value) && icon('pencil', 'editable'),
    ),
    definition?.inheritedFrom && h('span.tag', { title: `From ${definition.inheritedFrom}` }, 'inherited'),
    definition?.reference && h('span.tag', { title: definition.reference }, 'reference'),
  );

/**
 * Returns the first of a key's counterparts in other environments that is set.
 * @param {Environment[]} others @param {string} name
 */
export const neighbor = (others, name) =>
  others.find(({ rows }) => rows.some((row) => row.path === name))?.path.concat(name);

/**
 * Returns a key's cell for each other environment. A value that differs is marked.
 * @param {Environment[]} others @param {string} name @param {Value} own @param {string} ownKey
 * @param {Definitions} [definitions]
 */
export const otherValues = (others, name, own, ownKey, definitions) =>
  others.map(({ path, rows, isComplete }) => {
    const row = rows.find((one) => one.path === name);
    if (!row && !isComplete) return h('td.dim', h('a', { href: keyPage(path + name) }, 'View'));
    if (!row && own === undefined)
      return editableCell(path + name, h('span.dim', 'not set'), { copy: neighbor(others, name) });
    if (!row) return editableCell(path + name, h('mark', 'not set'), { copy: ownKey });
    const differs = JSON.stringify(row.value) !== JSON.stringify(own);
    const content = h('code', differs ? h('mark', plainValue(row.value)) : plainValue(row.value));
    return editableCell(path + name, content, { value: row.value, definition: definitions?.get(path + name) });
  });

/** @param {Service} service @param {string} path */
export const comparisons = ({ others }, path) =>
  others.map((other, index) => [
    index ? ', ' : ' · Compare with ',
    h('a', { href: `#/compare/prefixes${queryText({ left: other.path, right: path })}` }, other.name),
  ]);

/**
 * Returns the commits that wait for the service, and the problems of its source and its instances.
 * @param {Service} service @param {string} path @param {Status} status
 */
export function waiting({ source, waiting }, path, { sources, report }) {
  const rollout = sources.find(({ name }) => name === source)?.rollout;
  // The table of instances shows their rejections.
  const issues = report.issues.filter((issue) =>
    issue.prefixes
      ? issue.cause !== 'consumer_rejected' &&
        issue.prefixes.some((one) => one.startsWith(path) || path.startsWith(one))
      : source && issue.source === source && (!waiting.length || needsCard(issue, sources)),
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
  h(
    'section.apart',
    h('h2', totals.all ? count(totals.all, 'instance') : 'No instances'),
    totals.all
      ? consumerTable(consumers)
      : h('p.dim', 'No running service that you can view reports that it reads these keys.'),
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
  const applied = commits.filter(({ result }) => result !== 'waiting' && result !== 'refused').slice(0, RECENT_CHANGES);
  return (
    applied.length > 0 &&
    h(
      'section.apart',
      h('h2', 'Recent changes'),
      table(
        'recent',
        ['Commit', 'By', 'Undo'],
        applied.map((c) =>
          h(
            'tr',
            h('td', subjectLink(c), changedValues(c, path)),
            h('td.dim', byline(c)),
            h('td.nowrap', rollbackButton(c)),
          ),
        ),
      ),
      h('p.by', h('a', { href: `#/commits${queryText({ path })}` }, 'All changes')),
    )
  );
}
