// An edit of one value: the keys that it would change, then the ways to write its commit.

import { get, queryText } from '../api.js';
import { difference } from '../diff.js';
import { command, h, problem } from '../dom.js';
import { keyPage } from '../parts.js';
import { verdict, ways } from '../proposal.js';
import { isEditable } from '../values.js';
import { count } from '../words.js';

/** @param {string} key @param {Place} [place] */
const byHand = (key, place) => [
  h('p.dim', 'Change the file, then commit and push it.'),
  place ? command`$EDITOR +${String(place.line)} ${`./${place.file}`}` : command`configsync build --explain ${key}`,
  command`configsync validate && git commit -a && git push`,
];

/** @param {string} key @param {string} value @param {Source} source @param {Place} [place] */
async function preview(key, value, source, place) {
  const query = { to: `edit:${key}`, value };
  const plan = await get('changes', query);
  return [
    plan.proposal && h('h2.lead', `This changes ${count(plan.total, 'key')}`),
    verdict(plan),
    plan.total > 0 && [difference(plan, query, 'Now', 'After the edit'), ways(plan, source, byHand(key, place))],
  ];
}

/** @type {Page} */
export async function edit({ query, status }) {
  const [key, value] = [query.get('key'), query.get('value')];
  const found = await get('key', { key });
  const source = status.sources.find(({ name }) => name === found.source);
  const head = h(
    'header.page',
    h('p.trail.small', h('a', { href: keyPage(key) }, 'Back to the key')),
    h('h1', `Edit ${key}`),
    h('p.dim', 'An edit is a commit. This page changes no key.'),
  );
  if (typeof found.value !== 'string' && found.value?.sealed) {
    return [
      head,
      h('p', 'A secret is changed in a clone:'),
      command`configsync secret seal ${found.place?.file ?? 'FILE'} NAME`,
    ];
  }
  if (!source?.hasRepository || typeof found.value !== 'string' || !isEditable(found.value))
    return [
      head,
      h(
        'p.lead',
        "The console edits only single-line strings, numbers and booleans, and needs the source's repository.",
      ),
      byHand(key, found.place),
    ];
  const input = h('input', {
    name: 'value',
    value: value ?? found.value,
    maxlength: 2000,
    autofocus: true,
    autocomplete: 'off',
    spellcheck: 'false',
  });
  const form = h('form.pickers', h('label', h('span.small.dim', 'New value'), input), h('button.main', 'Preview'));
  form.onsubmit = (event) => {
    event.preventDefault();
    location.hash = `/edit${queryText({ key, value: input.value })}`;
  };
  return [
    head,
    form,
    value !== null &&
      (await preview(key, value, source, found.place).catch((error) => [problem(error), byHand(key, found.place)])),
  ];
}
