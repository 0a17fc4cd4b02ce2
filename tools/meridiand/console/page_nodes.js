// The nodes by region, and their clocks.
import { groupBy, load, num, sum } from './api.js';
import { el, fill } from './dom.js';
import * as format from './format.js';
import { latestByNode, perSecond } from './history.js';
import { badge, card, meter, panel } from './widgets.js';

/** @typedef {import('./api.js').Row} Row */

/** @param {Row} node */
export function nodeState({ state, problem }) {
  if (state === 'up') return problem ? badge('warning', 'degraded') : badge('ok', 'up');
  return badge(state === 'draining' ? 'info' : 'critical', state);
}

/** @param {number} us */
export function clockBound(us) {
  return Number.isFinite(us) ? `± ${format.micros(us)}` : format.UNKNOWN;
}

/** @param {Row | undefined} sample */
export function diskUsage(sample) {
  const used = 1 - num(sample, 'disk_free_bytes') / num(sample, 'disk_size_bytes');
  return el('span.usage', meter(used, used > 0.9 ? 'critical' : 'info'), format.percent(used));
}

/**
 * @param {Row} node
 * @param {Row | undefined} sample
 * @param {Row | undefined} version
 */
function nodeTile(node, sample, version) {
  /** @type {[string, import('./dom.js').Child][]} */
  const facts = [
    ['Replicas', format.integer(num(node, 'replicas'))],
    ['Leaders', format.integer(num(node, 'leaders'))],
    ['Data', format.bytes(num(node, 'bytes'))],
    ['Clock', clockBound(num(node, 'clock_bound_us'))],
    ['Round trip', format.micros(num(node, 'round_trip_us'))],
    ['Release', version && version.release || format.UNKNOWN],
    ['CPU', format.percent(perSecond(sample, 'cpu_us') / 1e6)],
    ['Memory', format.bytes(num(sample, 'resident_bytes'))],
    ['Disk used', diskUsage(sample)],
    ['Encryption', node.encryption || format.UNKNOWN],
  ];
  if (node.store_key) facts.push(['Store key', node.store_key]);
  return el('article.node',
    el('h3', `Node ${node.node}`, nodeState(node)),
    el('p.muted', [node.zone, node.rack, node.address].filter(Boolean).join(' · ')),
    el('dl', facts.map(([name, value]) => el('div', el('dt', name), el('dd', value)))),
    node.problem && el('p.node-problem', node.problem));
}

function regionsPanel() {
  const regions = el('div.regions');
  return panel(el('section', regions), async () => {
    const [nodes, versions, latest] =
      await Promise.all([load('nodes'), load('version'), latestByNode()]);
    /** @param {Row} node */
    const tileOf = node =>
      nodeTile(node, latest.get(node.node), versions.rows.find(row => row.node === node.node));
    fill(regions, [...groupBy(nodes.rows, 'region')].map(([region, own]) => {
      const totals = [format.plural(own.length, 'node'),
        format.plural(sum(own, 'leaders'), 'leader')].join(' · ');
      const box = card(region || 'No region', totals, el('div.node-grid', own.map(tileOf)));
      box.style.flex = `${own.length} 1 ${340 * own.length}px`;
      return box;
    }));
  });
}

/**
 * Draws the interval in which a node places the true time.
 * @param {Row} clock
 * @param {number} offset Microseconds from the clock of the console's node.
 * @param {number} reach Microseconds from the middle of the scale to its end.
 */
function clockRow(clock, offset, reach) {
  const bound = num(clock, 'bound_us');
  const healthy = clock.state === 'ok';
  const interval = el(`span.interval.${healthy ? 'info' : 'critical'}`);
  interval.style.left = `${50 + 50 * (offset - bound) / reach}%`;
  interval.style.width = `${100 * bound / reach}%`;
  return el('div.clock',
    el('b', `n${clock.node}`),
    badge(healthy ? 'ok' : 'critical', clock.state === 'void' ? 'unbounded' : clock.state),
    el('span.scale', bound >= 0 && interval),
    el('span.number', bound >= 0 && `${format.micros(offset)} ${clockBound(bound)}`));
}

/**
 * Returns the part of a measured offset that the delay of the messages cannot explain.
 * @param {Row | undefined} pair
 */
function certainOffset(pair) {
  const offset = num(pair, 'offset_us');
  return Math.sign(offset) * Math.max(0, Math.abs(offset) - num(pair, 'rtt_us') / 2) || 0;
}

function clocksPanel() {
  const list = el('div.clocks');
  const scale = el('span');
  return panel(card('Clock bounds', scale, list), async () => {
    const [clocks, pairs] = await Promise.all([load('clocks'), load('clock_pairs')]);
    const rows = clocks.rows.slice().sort((a, b) => num(a, 'node') - num(b, 'node'));
    const offsets = rows.map(clock => certainOffset(pairs.rows.find(
      pair => pair.node === pairs.node && pair.peer === clock.node)));
    const reach = 1.2 * Math.max(1,
      ...rows.map((clock, i) => Math.abs(offsets[i]) + (num(clock, 'bound_us') || 0)));
    fill(scale, `Proven offset from n${pairs.node}, and error bound. Correct clocks overlap.`);
    fill(list, rows.map((clock, i) => clockRow(clock, offsets[i], reach)));
  });
}

/** @type {import('./widgets.js').Page} */
export const nodesPage = {
  id: 'nodes',
  title: 'Nodes',
  subtitle: 'By region, with the bounds of their clocks',
  create: () => [regionsPanel(), clocksPanel()],
};
