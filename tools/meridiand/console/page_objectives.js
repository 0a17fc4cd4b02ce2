// The objectives of roles and databases: what is left of each error budget, and how fast it burns.
import { num } from './api.js';
import { el } from './dom.js';
import * as format from './format.js';
import { badge, meter, tablePanel } from './widgets.js';

/** @typedef {import('./api.js').Row} Row */

/**
 * The states, the most urgent first.
 * @type {Map<string, import('./widgets.js').Tone>}
 */
const TONES = new Map([['fast burn', 'critical'], ['missed', 'warning'], ['slow burn', 'warning'],
  ['ok', 'ok']]);
const WINDOWS = ['5m', '30m', '1h', '6h', '3d'];

/** @param {Row} row */
const urgency = row => [...TONES.keys()].indexOf(row.state);

/** @param {Row} row */
function target(row) {
  const what = row.threshold_ms ? `within ${format.millis(num(row, 'threshold_ms'))}` : 'succeed';
  return [row.objective, el('small', `${row.target_percent}% ${what}`)];
}

/** @param {Row} row */
function budget(row) {
  const left = num(row, 'budget_left_percent') / 100;
  const counts = `${format.count(num(row, 'bad_statements'))} bad of ` +
    format.count(num(row, 'statements'));
  return [el('span.usage', meter(Math.max(0, left), left < 0.25 ? 'warning' : 'ok'),
    left < 0 ? 'spent' : format.percent(left)), el('small', counts)];
}

/**
 * @param {string} span
 * @returns {import('./widgets.js').Column}
 */
function burnColumn(span) {
  const key = `burn_${span}`;
  return { title: `Burn ${span}`, key, number: format.count,
    cell: row => el(num(row, key) > 1 ? 'b' : 'span.muted', `${format.count(num(row, key))}×`) };
}

/** @type {import('./widgets.js').Page} */
export const objectivesPage = {
  id: 'objectives',
  title: 'Objectives',
  subtitle: 'Error budgets of the last 30 days; a burn rate above 1× spends more than the budget',
  create: () => [tablePanel({
    title: 'Most urgent first',
    source: 'objectives',
    empty: 'No objective is set. Set objective.availability_percent or objective.latency with ' +
      'ALTER ROLE or ALTER DATABASE.',
    select: rows => rows.slice().sort((a, b) => urgency(a) - urgency(b)),
    columns: [
      { title: 'Role or database', key: 'name', wide: true,
        cell: row => [el('b', row.name), el('small', row.kind)] },
      { title: 'Objective', key: 'objective', cell: target },
      { title: 'State', key: 'state',
        cell: row => badge(TONES.get(row.state) || 'neutral', row.state) },
      { title: 'Budget left', key: 'budget_left_percent', number: format.count, cell: budget },
      ...WINDOWS.map(burnColumn),
    ],
  })],
};
