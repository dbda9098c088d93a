// The members: whether one may fail, which leads, which is behind, and what is full.

import { command, h, icon } from '../dom.js';
import { table } from '../parts.js';
import { bytes, count, number, span, timeAgo } from '../words.js';

/** The entries that a member may lack before the heading names it. */
const LAG = 1000;

/** @param {Quorum} quorum @param {string[]} lagging */
function answer({ up, of, needed, writable }, lagging) {
  if (!writable) return up < needed ? `No majority: ${up} of ${of} members up` : 'The members elect a leader';
  if (lagging.length) return `${lagging.join(' and ')} ${lagging.length > 1 ? 'are' : 'is'} behind`;
  if (of === 1) return 'The only member is up. It must not fail.';
  return `${up === of ? `All ${of} members are in step` : `${up} of ${of} members are up`}. ${['None', 'One', 'Two'][up - needed] ?? up - needed} may fail.`;
}

/** @param {number} revision */
const works = (revision) =>
  h(
    'section',
    h('h2', 'What still works'),
    h(
      'ul.works',
      [
        ['check', 'Services', 'keep the values they hold'],
        ['check', 'This console and “get --serializable”', `show revision ${number(revision)}`],
        ['suspended', 'New commits', 'wait in Git and are applied by themselves later'],
        ['suspended', 'Rollbacks', 'can be written now, and take effect later'],
        ['refused', 'Other reads, writes, leases and sign-ins by password', 'fail until a majority is back'],
      ].map(([image, what, how]) => h(`li.${image}`, icon(image), h('span', h('strong', what), ` ${how}`))),
    ),
  );

/** @param {Member} member @param {number} newest the highest applied index */
function row(member, newest) {
  const name = h('th', { scope: 'row' }, member.name, h('span.small.faint.address', member.address));
  if (member.appliedIndex === undefined)
    return h('tr', name, h('td', { colspan: 6 }, h('span.state.refused', icon('refused'), 'Does not answer')));
  const behind = newest - member.appliedIndex;
  const track = h('.progress', { role: 'img', 'aria-label': `${number(behind)} entries behind` }, h('i'));
  track.style.setProperty('--share', String(Math.max(0.05, 1 - Math.log10(1 + behind) / 6)));
  return h(
    'tr',
    name,
    h('td', { leader: h('strong', 'Leader'), follower: 'Follower', learner: 'Learner' }[member.role]),
    h('td.log', track),
    h('td.num', behind ? `${number(behind)} behind` : number(newest)),
    h('td.num', member.answerMs === undefined ? '–' : `${member.answerMs.toFixed(1)} ms`),
    h('td.num', bytes(member.databaseBytes)),
    h('td.num.dim', member.upSeconds === undefined ? '–' : span(member.upSeconds)),
  );
}

/** @param {Source[]} sources */
const reconcilers = (sources) =>
  h(
    'section.reconcilers',
    h('h2', 'Who follows the repositories'),
    table(
      'daemons',
      ['Source', 'Works now', 'Last applied', 'From commit to store'],
      sources.map(({ name, daemon, head, committed }) =>
        h(
          'tr',
          h('th', { scope: 'row' }, name),
          h('td', daemon ? h('code', daemon) : 'No reconciler is known'),
          h('td.dim', timeAgo(head?.time)),
          h('td.num', head && span((Date.parse(head.time) - Date.parse(committed)) / 1000)),
        ),
      ),
    ),
  );

/** @param {Status} status */
function facts({ revision, keys, version, health: { members, quotaBytes, compacted } }) {
  const size = bytes(Math.max(0, ...members.map((member) => member.databaseBytes ?? 0)));
  const known = {
    Revision: number(revision),
    Keys: number(keys),
    Size: quotaBytes ? `${size} of ${bytes(quotaBytes)}` : size,
    'History kept': compacted > 1 ? `since revision ${number(compacted)}` : compacted >= 0 && 'all of it',
    Version: version,
  };
  return h(
    'dl.facts',
    Object.entries(known).map(([name, value]) => value && h('div', h('dt', name), h('dd.num', value))),
  );
}

/** @param {Status} status */
function draw(status) {
  const { members, quorum } = status.health;
  const newest = Math.max(0, ...members.map((member) => member.appliedIndex ?? 0));
  const lagging = members.filter((member) => newest - member.appliedIndex > LAG).map((member) => member.name);
  const alarms = members.flatMap(({ name, alarms }) =>
    alarms.map((text) => h('li.amber', icon('drifted'), h('span', h('strong', name), `: ${text}`))),
  );
  const other = members.find((member) => member.role === 'follower' && member.appliedIndex);
  const endpoints = members.map((member) => member.address).join(',');
  return [
    h(
      'header.page',
      h(
        'h1',
        quorum.writable && alarms.length ? `The cluster has ${count(alarms.length, 'alarm')}` : answer(quorum, lagging),
      ),
      h(
        'p.dim',
        `A commit takes ${quorum.needed} of ${quorum.of}.`,
        quorum.up < quorum.needed && ' Start the others, and everything goes on by itself.',
      ),
    ),
    alarms.length > 0 && h('ul.alarms', alarms),
    !quorum.writable && works(status.revision),
    h(
      'section',
      h('h2.unseen', 'Members'),
      table(
        'members',
        ['Member', 'Role', 'Log', 'Entry', 'Answers in', 'Size', 'Up for'],
        members.map((member) => row(member, newest)),
      ),
    ),
    status.sources.length > 0 && reconcilers(status.sources),
    facts(status),
    h(
      'details.also',
      h('summary', 'Hand leadership over, take a backup'),
      other && command`configsync move-leader ${other.name} --endpoints ${endpoints}`,
      command`configsync snapshot save backup.snapshot --endpoints ${endpoints}`,
    ),
  ];
}

/** @type {Page} */
export const cluster = ({ live }) => live(draw);
