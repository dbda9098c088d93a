// The parts of the pages that show a commit before it exists: a merge, a rollback or an edit.

import { send } from './api.js';
import { fill, h, problem } from './dom.js';
import { finding, out } from './parts.js';
import { short } from './words.js';

/** The findings that the right person's merge resolves. */
const MERGER_CODES = ['owner.denied', 'signature.missing'];

/** @param {ChangeList} plan */
const objections = ({ findings = [], merging }) =>
  findings.filter(({ code }) => !(merging && MERGER_CODES.includes(code)));

/**
 * Returns the commits that would come along, and the reconciler's objections.
 * @param {ChangeList} plan
 */
export const verdict = (plan) => [
  plan.commits?.length > 0 && [
    h('p.dim.lead', 'Includes these commits, which are not live yet:'),
    h(
      'ol.rail.brief.proposed',
      plan.commits.map((c) =>
        h(
          'li.waiting',
          h('span.node'),
          h('div', h('bdi', c.subject), ' ', h('span.small.dim', h('bdi', c.author), ', ', h('code', short(c.commit)))),
        ),
      ),
    ),
  ],
  objections(plan).length > 0 && [
    h('p.red', 'As it is, the reconciler would refuse this.'),
    objections(plan).map((found) => finding(found)),
  ],
  plan.note && h('p.amber', plan.note),
];

/**
 * Returns true if the proposed files do not compile, so that their keys are unknown.
 * @param {ChangeList} plan
 */
export const isInvalid = (plan) => Boolean(plan.findings) && !plan.proposal;

/**
 * Returns the ways to make the commit.
 * @param {ChangeList} plan @param {Source} source @param {Child} byHand
 */
export function ways(plan, source, byHand) {
  const result = h('.result', { role: 'status' });
  const isRefused = objections(plan).length > 0;
  const outlook = plan.merging ?? 'It gets its own branch, and goes live once it is merged.';
  const button = h(isRefused ? 'button.button' : 'button.main', { type: 'button' }, 'Open pull request');
  button.onclick = async () => {
    fill(result, 'Opening…');
    try {
      const { url } = await send('POST', 'pull-requests', { source: source.name, proposal: plan.proposal });
      fill(result, out(url, h('strong', 'The pull request is open')), h('p.dim', url));
      button.remove();
      result.querySelector('a').focus();
    } catch (error) {
      fill(result, problem(error));
    }
  };
  const opens = source?.opensPullRequests && plan.proposal;
  return h(
    'section.ways',
    opens &&
      h(
        'div',
        h('h2', 'Open a pull request'),
        h('p.dim', isRefused ? "It can't go live until the errors above are fixed." : outlook),
        button,
        result,
      ),
    h(
      'div',
      h('h2', opens ? 'Or from a clone' : 'From a clone'),
      !opens && plan.merging && h('p.dim', plan.merging),
      byHand,
    ),
  );
}
