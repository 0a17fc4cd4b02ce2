// The first page: what is wrong and what to do, then the cluster at a glance.
import { groupBy, load, num, sum } from './api.js';
import { chartPanel, highest, latency, throughput, totalRate } from './chart.js';
import { el, fill, icon, withAttributes } from './dom.js';
import * as format from './format.js';
import { latestByNode } from './history.js';
import { clockBound, diskUsage, nodeState } from './page_nodes.js';
import { runbook } from './runbook.js';
import { DataTable, badge, card, panel } from './widgets.js';

/** @typedef {import('./api.js').Row} Row */

/** The pages that have the details of an alert. All others concern nodes. */
const DETAILS = new Map([
  ['MeridianLockWait', 'sessions'], ['MeridianSqlMemoryHigh', 'sessions'],
  ['MeridianHotKey', 'heat'], ['MeridianTabletLimit', 'heat'],
  ['MeridianJobStuck', 'jobs'], ['MeridianScrubFailed', 'jobs'],
  ['MeridianBackupLate', 'backups'], ['MeridianDiskSlow', 'metrics'],
  ['MeridianObjectiveFastBurn', 'objectives'], ['MeridianObjectiveSlowBurn', 'objectives'],
  ['MeridianObjectiveMissed', 'objectives'],
  ['MeridianIndexOutdated', 'jobs'], ['MeridianImportStopped', 'imports'],
]);

/**
 * Turns "MeridianDiskFull" into "Disk full".
 * @param {string} alert
 */
function titleOf(alert) {
  return alert.replace(/^Meridian/, '').replace(/\B[A-Z]/g, letter => ` ${letter.toLowerCase()}`)
    .replace(/^Sql/, 'SQL').replace(/^Under /, 'Under-');
}

/**
 * Builds the entry of an alert. It is kept across refreshes, so that its runbook stays open.
 * @param {Row} problem
 */
function problemEntry({ alert, severity, action }) {
  const tone = severity === 'critical' ? 'critical' : 'warning';
  const findings = el('ul.findings');
  const steps = el('div.runbook');
  const details = el('details', el('summary', 'Runbook'), steps);
  details.addEventListener('toggle', async () => fill(steps, await runbook(alert)));
  const link = withAttributes(el('a', 'Details'), { href: `#/${DETAILS.get(alert) || 'nodes'}` });
  const root = el(`article.problem.${tone}`, icon(tone), el('div',
    el('h3', titleOf(alert), badge(tone, severity), link),
    findings,
    el('p.action', el('b', 'What to do: '), action),
    details));
  return { root: withAttributes(root, { 'data-alert': alert }), findings };
}

function problemsPanel() {
  const list = el('div.problems');
  const healthy = el('article.problem.ok', icon('ok'), el('div', el('h3', 'No problems found'),
    el('p.muted', 'All nodes answer. Replication, disks, clocks, locks, jobs and backups pass ' +
      'their checks.')));
  /** @type {Map<string, ReturnType<typeof problemEntry>>} */
  let entries = new Map();
  return panel(el('section', list), async () => {
    const { rows } = await load('problems');
    entries = new Map([...groupBy(rows, 'alert')].map(([alert, found]) => {
      const entry = entries.get(alert) || problemEntry(found[0]);
      fill(entry.findings, found.map(row => el('li', el('span.node-tag', `n${row.node}`),
        el('span', row.summary,
          row.since && el('span.muted', ` Reported ${format.ago(row.since)}.`)))));
      return [alert, entry];
    }));
    const shown = entries.size > 0 ? [...entries.values()].map(entry => entry.root) : [healthy];
    if (shown.length !== list.children.length || shown.some((e, i) => e !== list.children[i])) {
      list.replaceChildren(...shown);
    }
  });
}

/**
 * @param {string} label
 * @param {string} value
 * @param {string} note
 */
function tile(label, value, note) {
  return el('div.tile', el('span.label', label), el('strong', value), el('span.muted', note));
}

function summaryPanel() {
  const tiles = el('div.tiles');
  return panel(el('section', tiles), async () => {
    const [{ rows: nodes }, byNode] = await Promise.all([load('nodes'), latestByNode()]);
    const latest = [...byNode.values()];
    const up = nodes.filter(node => node.state === 'up' || node.state === 'draining');
    fill(tiles,
      tile('Nodes up', `${up.length} / ${nodes.length}`,
        `in ${format.plural(groupBy(nodes, 'region').size, 'region')}`),
      tile('Statements', `${format.count(totalRate('statements')(latest))} /s`,
        format.plural(sum(latest, 'sessions'), 'session')),
      tile('Latency, p99', format.micros(highest('statement_p99_us')(latest)),
        `median ${format.micros(highest('statement_p50_us')(latest))}`),
      tile(up.length < nodes.length ? 'Tablets with a leader' : 'Tablets',
        format.integer(sum(nodes, 'leaders')), format.plural(sum(nodes, 'replicas'), 'replica')),
      tile('Data', format.bytes(sum(nodes, 'bytes')), 'in all replicas'),
      tile('Clock bound', format.micros(highest('clock_bound_us')(nodes)), 'widest of any node'));
  });
}

function nodesPanel() {
  const table = new DataTable([
    { title: 'Node', key: 'node', cell: row => el('b', `n${row.node}`) },
    { title: 'State', key: 'state', cell: nodeState },
    { title: 'Region', key: 'region' },
    { title: 'Zone', key: 'zone' },
    { title: 'Replicas', key: 'replicas', number: format.integer },
    { title: 'Leaders', key: 'leaders', number: format.integer },
    { title: 'Data', key: 'bytes', number: format.bytes },
    { title: 'Clock', key: 'clock_bound_us', number: clockBound },
    { title: 'Memory', key: 'resident_bytes', number: format.bytes },
    { title: 'Disk used', key: 'disk_free_bytes', cell: diskUsage },
  ], 'No nodes.');
  const link = withAttributes(el('a', 'By region'), { href: '#/nodes' });
  return panel(card('Nodes', link, table.root), async () => {
    const [{ rows }, latest] = await Promise.all([load('nodes'), latestByNode()]);
    table.show(rows.map(row => ({ ...latest.get(row.node), ...row }))
      .sort((a, b) => a.region.localeCompare(b.region) || num(a, 'node') - num(b, 'node')));
  });
}

/** @type {import('./widgets.js').Page} */
export const overviewPage = {
  id: 'overview',
  title: 'Overview',
  subtitle: 'What needs attention, and how the cluster is doing',
  timed: true,
  create: () => [problemsPanel(), summaryPanel(), chartPanel(throughput), chartPanel(latency),
    nodesPanel()],
};
