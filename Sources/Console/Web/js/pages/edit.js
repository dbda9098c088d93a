// An edit of one value: the keys that it would change, then the ways to write its commit.

import { get, queryText } from '../api.js';
import { difference } from '../diff.js';
import { command, h, problem } from '../dom.js';
import { keyPage } from '../parts.js';
import { verdict, ways } from '../proposal.js';
import { isEditable } from '../values.js';
import { count } from '../words.js';

/** @param {Edit} edit @param {boolean} isNew */
function byHand({ key, value, copy, shared }, isNew) {
  if (copy) return command`configsync set ${key} --from ${copy}`;
  const words = [shared && '--shared', isNew && '--new', /^-\D/.test(value) && '--', key, value ?? 'VALUE'];
  return [
    h('p.dim', 'This edits the file. Then commit and push it.'),
    command`configsync set ${words.filter((word) => typeof word === 'string')}`,
  ];
}

/** @param {Edit} edit */
const changesQuery = ({ key, ...rest }) => ({ to: `edit:${key}`, ...rest });

/**
 * Returns the choice between the key's own environment and all that share its value.
 * @param {Edit} edit @param {string} environment @param {number} total
 */
const scopes = (edit, environment, total) =>
  h(
    'nav.tabs',
    { 'aria-label': 'Scope of the edit' },
    [
      [`Only ${environment ?? 'this key'}`, null],
      [`Everywhere (${count(total, 'key')})`, '1'],
    ].map(([name, shared]) =>
      h(
        'a',
        { href: `#/edit${queryText({ ...edit, shared })}`, 'aria-current': shared === edit.shared && 'true' },
        name,
      ),
    ),
  );

/** @type {(edit: Edit, source: Source, isNew: boolean) => Promise<Child>} */
async function preview(edit, source, isNew) {
  const [own, everywhere] = await Promise.allSettled(
    [null, '1'].map((shared) => (shared && isNew ? null : get('changes', changesQuery({ ...edit, shared })))),
  );
  const total = (everywhere.status === 'fulfilled' && everywhere.value?.total) || 0;
  const isInherited = total > (own.status === 'fulfilled' ? own.value.total : 0);
  const choice = isInherited && scopes(edit, (await get('service', { path: edit.key })).environment, total);
  const chosen = edit.shared && !isNew ? everywhere : own;
  if (chosen.status === 'rejected') return [choice, problem(chosen.reason)];
  const plan = chosen.value;
  return [
    choice,
    plan.proposal && h('h2.lead', `This changes ${count(plan.total, 'key')}`),
    verdict(plan),
    plan.note && h('p.amber', plan.note),
    plan.total > 0 && [
      difference(plan, changesQuery(edit), 'Now', 'After the edit'),
      ways(plan, source, byHand(edit, isNew)),
    ],
  ];
}

/**
 * Returns the form. A value that was taken from another key, and is left as it is, is copied as its file has it.
 * @param {Edit} edit @param {string} start
 */
function form({ key, value, copy, shared, reason }, start) {
  const plain = { autocomplete: 'off', spellcheck: 'false' };
  const input = h('input', { name: 'value', value: value ?? start, maxlength: 2000, ...plain });
  const why = h('input', { name: 'reason', value: reason, maxlength: 500, ...plain });
  const element = h(
    'form.pickers',
    h('label', h('span.small.dim', copy ? ['New value, from ', h('bdi', copy)] : 'New value'), input),
    h('label', h('span.small.dim', 'Reason'), why),
    h('button.main', 'Preview'),
  );
  element.onsubmit = (event) => {
    event.preventDefault();
    const given = copy && input.value === start ? { copy } : { value: input.value };
    location.hash = `/edit${queryText({ key, ...given, shared, reason: why.value || null })}`;
  };
  return element;
}

/** @type {Page} */
export async function edit({ query, status }) {
  const [key, value, copy, shared, reason] = ['key', 'value', 'copy', 'shared', 'reason'].map((name) =>
    query.get(name),
  );
  const wanted = { key, value, copy, shared, reason };
  const found = await get('key', { key });
  const isNew = found.value === null;
  const start = copy ? (await get('key', { key: copy })).value : (found.value ?? '');
  const source = status.sources.find(({ name }) => name === found.source);
  const head = h(
    'header.page',
    h('p.trail.small', h('a', { href: keyPage(key) }, 'Back to the key')),
    h('h1', `Edit ${key}`),
    h('p.dim', isNew && 'This key is not set. ', 'An edit is a commit. This page changes no key.'),
  );
  if (typeof start !== 'string' && start?.sealed) {
    return [
      head,
      h('p', 'A secret is changed in a clone:'),
      command`configsync secret seal ${found.place?.file ?? 'FILE'} NAME`,
    ];
  }
  if (!source?.hasRepository || !isEditable(start))
    return [
      head,
      h('p.lead', "The console edits values that fit on one line, and needs the source's repository."),
      byHand(wanted, isNew),
    ];
  return [head, form(wanted, String(start)), (value !== null || copy) && (await preview(wanted, source, isNew))];
}
