// A source's rollout: its step, its canaries, its checks, its changes, and the commits that wait.

import { get } from '../api.js';
import { decisions } from '../decisions.js';
import { difference } from '../diff.js';
import { command, fill, h, icon } from '../dom.js';
import {
  commitLink,
  issueText,
  keyPage,
  needsCard,
  phases,
  rollbackLink,
  sourceLink,
  staged,
  stagedServices,
} from '../parts.js';
import { count, duration, number, short, timeAgo } from '../words.js';

/** @type {Record<string, string[]>} */
const verdicts = {
  accepted: ['running', 'check', 'Accepted'],
  pending: ['running', 'clock', 'Reloading'],
  silent: ['stale', 'suspended', 'No response'],
  rejected: ['refused', 'refused', 'Rejected'],
  lost: ['refused', 'refused', 'Crashed or lost'],
  ok: ['running', 'check', 'OK'],
  waiting: ['running', 'clock', 'No reading yet'],
  skipped: ['running', 'fold', 'Skipped: no baseline'],
  unknown: ['stale', 'suspended', 'No data'],
  exceeded: ['refused', 'refused', 'Exceeded'],
};

/** @param {string} name */
function verdict(name) {
  const [color, image, text] = verdicts[name];
  return h(`span.state.${color}`, icon(image), text);
}

/** @type {(title: string, ...content: Child[]) => Child} */
const section = (title, ...content) => h('section', h('h2', title), content);

/** @param {Rollout} r */
const steps = (r) =>
  h(
    'ol.stages',
    r.settings.steps.map((step, index) => {
      const isCurrent = index + 1 === r.step && r.phase !== 'passed';
      const isDone = index + 1 < r.step || (r.phase === 'passed' && !r.skip);
      const bake = (isCurrent && r.bakeSeconds) || step.bakeSeconds;
      const baked = isDone ? bake : isCurrent ? Math.min(bake, r.healthySeconds) : 0;
      const [color, image] = isCurrent ? phases[r.phase] : [];
      const plan = [duration(bake), step.approval && ', then approval'];
      const time = `${duration(baked)} of `;
      const state = {
        baking: ['Healthy for ', time, plan],
        stalled: ['Stalled after ', time, plan],
        approval: 'Baked, waiting for approval',
        failed: ['Failed after ', time, duration(bake)],
        passed: '',
      }[r.phase];
      return h(
        'li',
        { class: color, 'aria-current': isCurrent && 'step' },
        h('progress', { max: bake || 1, value: isDone ? bake || 1 : baked, 'aria-hidden': 'true' }),
        h('strong', icon(image ?? (isDone ? 'check' : 'clock')), ` Step ${index + 1}: ${step.percent}%`),
        h('span', isDone ? 'Passed' : isCurrent ? state : plan),
        h('code.faint', [step.under, ...Object.entries(step.labels).map((label) => label.join('='))].join(' ').trim()),
      );
    }),
  );

/**
 * Returns the consumers of a prefix. Canaries with the same state and reason share a line.
 * @type {(p: Rollout['prefixes'][number], list: RolloutPage['canaries'], elapsed: number) => Child}
 */
function fleet(p, list, elapsed) {
  /** @type {Map<string, typeof list>} */
  const groups = new Map();
  for (const one of list.filter(({ prefix }) => prefix === p.prefix))
    groups.set(one.state + one.reason, [...(groups.get(one.state + one.reason) ?? []), one]);
  return h(
    '.fleet',
    h(
      'p',
      h('strong', `${number(p.selected)} of ${count(p.instances, 'instance')}`),
      ' following ',
      h('a', { href: keyPage(p.prefix) }, h('code', p.prefix)),
      `: ${number(p.accepted)} accepted`,
      p.rejected > 0 && `, ${number(p.rejected)} rejected`,
      p.lost > 0 && `, ${number(p.lost)} lost`,
    ),
    p.provenBy
      ? h('p.dim', h('bdi', p.provenBy), ' has run the candidate for the whole bake.')
      : p.canaries?.length > 0 &&
          h(
            'p.dim',
            'Longest run: ',
            h('bdi', p.canaries[0].instance),
            `, ${duration(Math.max(0, elapsed - p.canaries[0].since))}`,
          ),
    p.faults.setbacks > 0 && h('p.dim', `The bake has restarted after ${count(p.faults.setbacks, 'setback')}.`),
    p.unsupported > 0 && h('p.dim', `${number(p.unsupported)} more can't be canaries: too old, or without permission.`),
    [...groups.values()].map((same) =>
      h(
        '.canaries',
        verdict(same[0].state),
        h('div', h('code', same.map((one) => one.instance).join(', ')), same[0].reason && h('p.dim', same[0].reason)),
      ),
    ),
  );
}

/** @param {RolloutPage} page */
const canaries = ({ rollout: r, canaries: list, canaryCount }) =>
  section(
    r.phase === 'failed' ? 'Canaries before the failure' : 'Canaries',
    r.prefixes.length > 0
      ? r.prefixes.map((p) => fleet(p, list, r.elapsedSeconds))
      : h('p.dim', 'None that you can view.'),
    canaryCount > list.length && h('p.dim', `${number(canaryCount - list.length)} more are not named.`),
  );

/** @param {Rollout['checks'][number]} c */
const check = (c) =>
  h(
    '.fleet',
    h(
      'p.meta',
      h('strong', c.name),
      h('code', c.folder),
      verdict(c.result),
      c.value !== undefined && h('span.num', `${+c.value.toPrecision(4)} (max ${c.max})`),
      c.strikes > 0 && `${c.strikes} of 3 readings in a row`,
    ),
    c.reason && h('p.dim', c.reason),
    c.query && h('.command', h('code', c.query)),
  );

/** @type {(page: RolloutPage, name: string, status: Status) => Child} */
function actions(page, name, { user, sources }) {
  const { rollout: r, summary, unapproved } = page;
  const id = short(summary.commit.commit);
  if (r.phase === 'failed') {
    const { commit, subject } = summary.commit;
    return [
      h('p', 'The live keys never changed. Later commits are held until this one is rolled back or fixed.'),
      sources.some((one) => one.name === name && one.hasRepository) &&
        page.refusal &&
        h('.buttons', rollbackLink({ result: 'refused', revision: page.refusal, commit, subject }, 'a.button.main')),
      command`configsync rollback ${id} --source ${name}`,
      h(
        'details.act',
        h('summary', 'Retry after a false alarm'),
        command`configsync rollout retry --source ${name} --reason TEXT`,
      ),
    ];
  }
  const approvals = unapproved.map((commit) => command`configsync rollout approve ${short(commit)} --source ${name}`);
  return [
    user ? decisions(page, name) : approvals,
    h(
      'details.rest',
      h('summary', user ? 'With the CLI' : 'Abort or skip'),
      user && approvals.length > 0 && [h('p', 'To approve the step:'), approvals],
      h('p', 'To abort the rollout:'),
      command`configsync rollout abort ${id} --source ${name} --reason TEXT`,
      h('p', 'To apply it to all instances now:'),
      command`configsync rollout approve ${id} --source ${name} --skip --reason TEXT`,
    ),
  ];
}

/** @param {Staged[]} list */
const commits = (list) =>
  h(
    'ol.rail.brief.proposed',
    list.map((c) => h('li.waiting', h('span.node'), h('div', h('bdi', c.subject), h('p.small.faint', staged(c))))),
  );

/** @type {(page: RolloutPage, name: string, status: Status) => Child} */
function draw(page, name, status) {
  const { rollout: r, summary, head } = page;
  const problems = status.report.issues.filter((found) => found.source === name && needsCard(found, status.sources));
  const header = h(
    'header.page',
    h('p.trail.small', h('a', { href: '#/' }, 'Sources'), sourceLink(name)),
    h('h1', summary?.headline ?? 'No rollout in progress'),
    r && stagedServices(summary.commit),
    r &&
      h('p', '“', h('bdi', summary.commit.subject), '” ', staged(summary.commit), ', started ', timeAgo(r.startedAt)),
    summary?.reason && h(`p.${phases[r.phase][0]}`, h('bdi', summary.reason)),
    page.secondsUntilTimeout > 0 && h('p.dim', `It fails in ${duration(page.secondsUntilTimeout)} unless it recovers.`),
    head &&
      h(
        'p.dim',
        'Live commit: ',
        commitLink(head.commit),
        ' “',
        h('bdi', head.subject),
        '”',
        !r && head.rollout && `. ${head.rollout}`,
      ),
    page.untested.map((line) => h('p.dim', h('bdi', `${line[0].toUpperCase()}${line.slice(1)}`))),
    page.isPartial && h('p.dim', 'Some prefixes are not shown: you lack permission, or there are too many.'),
    r && r.phase !== 'passed' && actions(page, name, status),
  );
  return [
    header,
    problems.length > 0 &&
      h(
        'ol.desk',
        problems.map((found) => h('li.stopped', h('span.kind', icon('refused')), h('div', issueText(found)))),
      ),
    r && [
      steps(r),
      h(
        '.columns',
        h('div', canaries(page), r.checks.length > 0 && section('Checks', r.checks.map(check))),
        h(
          'div',
          r.commits.length > 1 && section(`${count(r.commits.length, 'commit')} in this batch`, commits(r.commits)),
          r.queueLength > 0 && section(`${count(r.queueLength, 'commit')} waiting`, commits(r.queue)),
        ),
      ),
    ],
  ];
}

/** @type {Page} */
export async function rollout({ part: name, live }) {
  const changes = h('section.apart');
  const query = { to: `candidate:${name}` };
  /** @type {number} */
  let attempt;
  const state = await live(async (status) => {
    const page = await get('rollout', { source: name });
    // A candidate never changes, so its diff is loaded once and keeps what the reader has unfolded.
    if (!page.rollout) fill(changes);
    else if (page.rollout.attempt !== attempt) {
      const found = await get('changes', query).catch((error) => error.message);
      fill(
        changes,
        h('h2', 'Changes'),
        typeof found === 'string'
          ? h('p.dim', found)
          : [found.note && h('p.dim', found.note), difference(found, query, 'Live', 'Candidate')],
      );
      if (typeof found !== 'string') attempt = page.rollout.attempt;
    }
    return draw(page, name, status);
  });
  return [state, changes];
}
