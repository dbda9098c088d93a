// A source's rollout: its step, its canaries, its checks, its changes, and the commits that wait.

import { get } from '../api.js';
import { difference } from '../diff.js';
import { command, fill, h, icon } from '../dom.js';
import { commitLink, issueText, keyPage, needsCard, phases, sourceLink, staged, subjectLink, table } from '../parts.js';
import { count, duration, number, short, timeAgo } from '../words.js';

/** @type {Record<string, string[]>} */
const verdicts = {
  accepted: ['running', 'check', 'Accepted'],
  pending: ['running', 'commits', 'Reloading'],
  silent: ['stale', 'suspended', 'No response'],
  rejected: ['refused', 'refused', 'Rejected'],
  lost: ['refused', 'refused', 'Crashed or lost'],
  ok: ['running', 'check', 'OK'],
  waiting: ['running', 'commits', 'No reading yet'],
  skipped: ['running', 'commits', 'Skipped: no baseline'],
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
      return h(
        'li',
        { class: color, 'aria-current': isCurrent && 'step' },
        h('progress', { max: bake || 1, value: isDone ? bake || 1 : baked, 'aria-hidden': 'true' }),
        h('strong', (image || isDone) && icon(image ?? 'check'), ` Step ${index + 1}: ${step.percent}%`),
        h('code', [step.under, ...Object.entries(step.labels).map((label) => label.join('='))].join(' ').trim()),
        h(
          'span',
          isDone ? 'Passed' : isCurrent ? `Healthy for ${duration(baked)} of ${duration(bake)}` : duration(bake),
          step.approval && !isDone && ', then approval',
        ),
      );
    }),
  );

/** @param {RolloutPage} page */
const canaries = ({ rollout: r, canaries: list, canaryCount }) =>
  section(
    'Canaries',
    r.prefixes.map((p) =>
      h(
        'p.lead',
        h('strong', `${number(p.selected)} of ${count(p.instances, 'instance')}`),
        ' of ',
        h('a', { href: keyPage(p.prefix) }, h('code', p.prefix)),
        `: ${number(p.accepted)} accepted`,
        p.rejected > 0 && `, ${number(p.rejected)} rejected`,
        p.lost > 0 && `, ${number(p.lost)} lost`,
        p.unsupported > 0 && `. ${number(p.unsupported)} more can't be selected: too old, or missing permissions`,
      ),
    ),
    list.length > 0
      ? table(
          'consumers',
          ['Instance', 'Prefix', 'State'],
          list.map((one) =>
            h(
              'tr',
              h('th', { scope: 'row' }, one.instance),
              h('td', h('code', one.prefix)),
              h('td', verdict(one.state), one.reason && h('p.dim', one.reason)),
            ),
          ),
        )
      : h('p.dim', 'No canaries that you can view.'),
    canaryCount > list.length && h('p.dim', `${number(canaryCount - list.length)} more are not shown.`),
  );

/** @param {Rollout['checks'][number]} c */
const check = (c) =>
  h(
    'figure.finding',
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

/** @type {(page: RolloutPage, name: string) => Child} */
function actions({ rollout: r, summary, unapproved }, name) {
  const id = short(summary.commit.commit);
  if (r.phase === 'failed')
    return [
      h('p', 'Later commits are held. Push a fix, or revert the commit:'),
      command`git revert ${id}`,
      h('p', 'After a false alarm:'),
      command`configsync rollout retry --source ${name} --reason TEXT`,
    ];
  return [
    r.phase === 'approval' && [
      h('p', 'Approve this step:'),
      unapproved.map((commit) => command`configsync rollout promote ${short(commit)} --source ${name}`),
    ],
    h('p', 'Withdraw the commit:'),
    command`configsync rollout abort ${id} --source ${name} --reason TEXT`,
    h('p', 'Apply it to all instances now:'),
    command`configsync rollout promote ${id} --source ${name} --skip --reason TEXT`,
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
    r &&
      h('p', '“', h('bdi', summary.commit.subject), '” ', staged(summary.commit), ', started ', timeAgo(r.startedAt)),
    summary?.reason && h(`p.${phases[r.phase][0]}`, h('bdi', summary.reason)),
    page.secondsUntilTimeout > 0 && h('p.dim', `It fails in ${duration(page.secondsUntilTimeout)} unless it recovers.`),
    head &&
      h(
        'p.dim',
        'Live commit: ',
        commitLink(head.commit),
        ' ',
        subjectLink(head),
        !r && head.rollout && `. ${head.rollout}`,
      ),
    page.isPartial && h('p.dim', 'Some prefixes are not shown: you lack permission, or there are too many.'),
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
          r.phase !== 'passed' && section('Commands', actions(page, name)),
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
