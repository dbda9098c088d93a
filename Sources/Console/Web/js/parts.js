// Pieces that several pages share.

import { queryText } from './api.js';
import { h, icon } from './dom.js';
import { count, number, short, timeAgo } from './words.js';

/** @param {string} path */
const escaped = (path) => path.split('/').map(encodeURIComponent).join('/');
/**
 * Returns the address of a key or folder. One without a leading slash follows a colon.
 * @param {string} path @param {number} [at]
 */
export const keyPage = (path, at) => `#/keys${/^[^/]/.test(path) ? ':' : ''}${escaped(path)}${queryText({ at })}`;
/** @param {Commit} c */
export const commitPage = (c) => `#/commits/${c.revision ?? c.commit}`;
/** @param {Commit} c */
export const subjectLink = (c) => h('a', { href: commitPage(c) }, c.subject || '(no subject)');
/** @param {string} commit */
export const commitLink = (commit) => h('a.commit', { href: `#/commits/${commit}` }, h('code', short(commit)));
/** @param {string} source */
export const sourceLink = (source) => h('a', { href: `#/sources/${encodeURIComponent(source)}` }, source);
/**
 * Returns the name of the event that a commit's `time` refers to.
 * @param {Commit} c
 */
export const timeLabel = (c) => (c.result === 'waiting' ? 'committed' : (c.stateText ?? c.result));
/** @param {Commit} c */
export const merger = (c) => [
  c.pullRequest && `, ${c.pullRequest}`,
  c.pullRequest && c.approvers && [', approved by ', h('bdi', c.approvers.join(' and ') || 'nobody')],
  c.mergedBy && [', merged by ', h('bdi', c.mergedBy)],
];
/** @param {Commit} c */
export const byline = (c) => [
  c.commit && [h('code', short(c.commit)), ' '],
  h('bdi', c.author),
  merger(c),
  c.time && [c.author && ', ', `${c.cause ?? timeLabel(c)} `, timeAgo(c.time)],
  c.note && ` (${c.note})`,
];
/**
 * Returns the CLI's name for a commit's state in one source.
 * @param {Commit} c
 */
export const stateName = (c) => c.stateText ?? (c.result === 'hand' ? 'manual' : c.result);

/**
 * Returns the rows of each commit, which has one for every source that follows its repository.
 * @param {Commit[]} rows
 */
export function byCommit(rows) {
  /** @type {Commit[][]} */
  const groups = [];
  for (const row of rows) {
    const group = groups.find((others) => belongsWith(row, others));
    if (group) group.push(row);
    else groups.push([row]);
  }
  return groups;
}

/**
 * Returns true if a row is another state of the same commit. A revert that went first is applied again with the
 * commits that it passed, and that revision has their keys, so it stays apart.
 * @param {Commit} row @param {Commit[]} others
 */
export const belongsWith = ({ commit, source, result }, others) =>
  Boolean(commit) &&
  others[0].commit === commit &&
  !(result === 'applied' && others.some((other) => other.source === source && other.result === result));

/** @param {Commit} c */
export const rollbackLink = (c, look = 'a.button') =>
  h(look, { href: `${commitPage(c)}/rollback` }, icon('back'), 'Roll back');

/** @param {string} href @param {Child} text */
export const out = (href, text) =>
  h('a.out', { href, rel: 'noreferrer', target: '_blank' }, text, icon('out', 'opens the Git provider'));
/** @param {Place} place @param {string} files */
export const linePage = (place, files) => `${files}${escaped(place.file)}#L${place.line}`;

/** @param {Place} place @param {string} [files] the forge's address for the commit's files */
export function placeLink(place, files) {
  const text = h('code', `${place.file}:${place.line}`);
  return files ? out(linePage(place, files), text) : text;
}

/**
 * Returns a table. Its roles are spelled out, since it becomes blocks on phones.
 * @param {string} name @param {string[]} heads @param {Child} rows
 */
export function table(name, heads, rows) {
  const element = h(
    `table.${name}`,
    { role: 'table' },
    h(
      'thead',
      h(
        'tr',
        heads.map((head) => h('th', { scope: 'col' }, head)),
      ),
    ),
    h('tbody', rows),
  );
  for (const [selector, role] of [
    ['tr', 'row'],
    ['td', 'cell'],
    ['tbody th', 'rowheader'],
  ]) {
    for (const part of element.querySelectorAll(selector)) part.setAttribute('role', role);
  }
  for (const cell of element.querySelectorAll('td')) cell.dataset.head = heads[cell.cellIndex];
  return element;
}

/**
 * Returns +1 ~2 −3, with words for those who listen.
 * @param {Counts} [sums]
 */
export function counts(sums) {
  /** @param {keyof Counts} kind @param {string} sign */
  const part = (kind, sign) =>
    sums?.[kind] > 0 && h(`span.${kind}`, { title: kind }, sign + number(sums[kind]), h('span.unseen', ` ${kind} `));
  return h('span.counts.num', part('added', '+'), part('changed', '~'), part('removed', '−'));
}

/**
 * Returns a finding with its place, the lines around it, and the wrong part marked.
 * @param {Finding} found @param {string} [files]
 */
export function finding(found, files) {
  const lines = found.lines?.map((line) => {
    const label = h('span.no', String(line.number));
    if (line.number !== found.line) return h('span.line', label, line.text);
    const signs = [...line.text];
    const [from, to] = [found.column - 1, Math.max(found.column, (found.endColumn ?? Infinity) - 1)];
    return h(
      'span.line.wrong',
      label,
      signs.slice(0, from).join(''),
      h('mark', signs.slice(from, to).join('')),
      signs.slice(to).join(''),
    );
  });
  return h(
    'figure.finding',
    h(
      'figcaption',
      h('span', h('strong', found.message), found.hint && h('span.dim', `, ${found.hint}`)),
      placeLink(found, files),
    ),
    lines && h('pre', { tabindex: '0' }, lines),
  );
}

/**
 * Returns the first finding of a refused commit, and a link to the others.
 * @param {Commit} c
 */
export function firstFinding(c) {
  if (!c.findings?.length) return h('p.dim', 'Viewing the errors requires read permission on all keys of the source.');
  return [
    finding(c.findings[0], c.files),
    c.findingCount > 1 && h('p.small', h('a', { href: commitPage(c) }, count(c.findingCount - 1, 'more diagnostic'))),
  ];
}

/**
 * Returns a problem of the health report with its cause and its fix.
 * @param {Issue} issue
 */
export const issueText = ({ message, detail, fix }) => [
  h('h2', h('bdi', message)),
  detail && h('p', h('bdi', detail)),
  h('p.dim', 'Fix: ', fix),
];

/** The colour and the icon of each phase of a rollout. */
export const phases = {
  baking: ['blue', 'clock'],
  passed: ['blue', 'check'],
  stalled: ['amber', 'suspended'],
  approval: ['amber', 'hand'],
  failed: ['red', 'refused'],
};
/** @param {Staged} c */
export const staged = (c) => [h('code', short(c.commit)), ' ', h('bdi', c.author)];

const NAMED_PREFIXES = 3;
/**
 * Returns links to the services that a staged commit changes.
 * @param {Staged} c
 */
export const stagedServices = ({ folders }) =>
  folders.length > 0 &&
  h(
    'p',
    folders
      .slice(0, NAMED_PREFIXES)
      .map((path, index) => [index > 0 && ', ', h('a', { href: keyPage(path) }, h('code', path))]),
    folders.length > NAMED_PREFIXES && ' and others',
  );

/**
 * Returns the card of a source's rollout; nothing if it has none.
 * @param {Source} source
 */
export const rolloutCard = ({ name, rollout: r }) =>
  r &&
  h(
    'li',
    h('span.kind', h(`span.${phases[r.phase][0]}`, icon(phases[r.phase][1]))),
    h(
      'div',
      h('h2', r.headline),
      stagedServices(r.commit),
      h('p.dim', '“', h('bdi', r.commit.subject), '” ', staged(r.commit), ` in ${name}`),
      r.reason && h('p', h('bdi', r.reason)),
      h('a.button.fix', { href: `#/sources/${encodeURIComponent(name)}/rollout` }, 'View rollout'),
    ),
  );

/**
 * Returns false for a problem that a source's rollout card already shows.
 * @param {Issue} issue @param {Source[]} sources
 */
export const needsCard = ({ cause, source }, sources) =>
  !cause.startsWith('rollout') ||
  !sources.some(({ name, rollout }) => name === source && cause.endsWith(rollout?.phase));
