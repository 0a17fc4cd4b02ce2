// What went wrong in the chosen range, and what the sessions ran and waited for.
import { num } from './api.js';
import { chartPanel, latency, totalRate } from './chart.js';
import { el, withAttributes } from './dom.js';
import * as format from './format.js';
import { History } from './history.js';
import { DataTable, badge, card, panel } from './widgets.js';

/**
 * @typedef {import('./api.js').Row} Row
 * @typedef {import('./widgets.js').Column} Column
 */

/** @type {import('./chart.js').ChartSpec} */
const waits = {
  title: 'Busy sessions',
  unit: 'by what they wait for',
  format: format.count,
  stacked: true,
  series: () => ['running', 'admission', 'lock', 'remote', 'leader', 'commit'].map(
    label => ({ label, value: totalRate(`${label}_s`) })),
};

/**
 * @param {string} title
 * @param {string} key
 * @returns {Column}
 */
const timeColumn = (title, key) =>
  ({ title, key, cell: row => format.dateAndClock(Date.parse(row[key])) });

/** @param {string} text */
const statementText = text => withAttributes(el('code.clamped', text), { title: text });

/** @type {Column} */
const statementColumn = {
  title: 'Statement', key: 'statement', wide: true,
  cell: row => [statementText(row.statement), el('small',
    [row.user_name, row.database_name, row.application_name].filter(Boolean).join(' · '))],
};

/** @param {Row} row */
function blockerOf(row) {
  return [row.table_name, row.blocker_session && withAttributes(
    el('small', `session ${row.blocker_session} of ${row.blocker_user}, ${row.blocker_state}`),
    { title: row.blocker_statement })];
}

/** @param {string} level */
const toneOf = level =>
  (level === 'info' ? 'neutral' : level.startsWith('warn') ? 'warning' : 'critical');

/** @param {Row[]} rows */
const newestFirst = rows => rows.slice().reverse();
/**
 * @param {string} column
 * @returns {(rows: Row[]) => Row[]}
 */
const largestFirst = column => rows => rows.slice().sort((a, b) => num(b, column) - num(a, column));

/**
 * @param {string} name
 * @param {string} title
 * @param {(rows: Row[]) => Row[]} order
 * @param {Column[]} columns
 */
function historyPanel(name, title, order, columns) {
  const source = new History(name);
  const table = new DataTable(columns, 'Nothing was recorded in this range.');
  return panel(card(title, table.searchBox(), table.root), async () => {
    table.show(order(await source.load()));
    return source.warnings;
  });
}

/** @type {import('./widgets.js').Page} */
export const historyPage = {
  id: 'history',
  title: 'History',
  subtitle: 'Kept for seven days, also across restarts; times are UTC',
  timed: true,
  create: () => [
    chartPanel(waits),
    chartPanel(latency),
    historyPanel('problems', 'Problems', newestFirst, [
      timeColumn('From', 'since'),
      timeColumn('To', 'last_time'),
      { title: 'Seen by', key: 'reported_by', cell: row => `n${row.reported_by}` },
      { title: 'Alert', key: 'alert', cell: row => badge(toneOf(row.severity), row.alert) },
      { title: 'Summary', key: 'summary', wide: true },
    ]),
    historyPanel('waits', 'Waits', largestFirst('seconds'), [
      statementColumn,
      { title: 'Node', key: 'node', cell: row => `n${row.node}` },
      { title: 'Wait', key: 'wait' },
      { title: 'Lock', key: 'table_name', cell: blockerOf },
      { title: 'Seconds', key: 'seconds', number: format.integer },
      timeColumn('Last seen', 'last_time'),
    ]),
    historyPanel('statements', 'Statements', largestFirst('total_us'), [
      statementColumn,
      { title: 'Calls', key: 'calls', number: format.count },
      { title: 'Total', key: 'total_us', number: format.micros },
      { title: 'Worst p99', key: 'worst_p99_us', number: format.micros },
      { title: 'Errors', key: 'errors', number: format.count },
      timeColumn('First seen', 'first_time'),
    ]),
    historyPanel('events', 'Events and changes', newestFirst, [
      timeColumn('Time', 'time'),
      { title: 'Level', key: 'level', cell: row => badge(toneOf(row.level), row.level) },
      { title: 'Node', key: 'node', cell: row => `n${row.node}` },
      { title: 'Event', key: 'event', cell: row => el('b', row.event) },
      { title: 'Details', key: 'fields', wide: true, cell: row => el('code', row.fields) },
    ]),
  ],
};
