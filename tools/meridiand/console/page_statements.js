// Statement statistics, and where the time of each statement goes.
import { num } from './api.js';
import { el, withAttributes } from './dom.js';
import * as format from './format.js';
import { legendItem, tablePanel } from './widgets.js';

const PHASES = [
  ['execution_ms', 'execution', '1'], ['planning_ms', 'planning', '2'], ['lock_ms', 'locks', '3'],
  ['remote_ms', 'other nodes', '4'], ['replication_ms', 'replication', '5'],
  ['commit_wait_ms', 'commit wait', '7'], ['admission_ms', 'admission', '9'],
].map(([column, label, series]) => ({ column, label, color: `var(--series-${series})` }));

/** @param {import('./api.js').Row} row */
function timeSplit(row) {
  return el('span.split', PHASES.map(({ column, label, color }) => {
    const share = num(row, column) / num(row, 'total_ms') || 0;
    const part = withAttributes(el('span'), { title: `${label}: ${format.percent(share)}` });
    part.style.width = `${100 * share}%`;
    part.style.background = color;
    return part;
  }));
}

/** @type {import('./widgets.js').Page} */
export const statementsPage = {
  id: 'statements',
  title: 'Statements',
  subtitle: 'By fingerprint, over all nodes since they started; SHOW statements are left out',
  create: () => [tablePanel({
    title: 'Most total time first',
    source: 'statements',
    empty: 'No statements have run yet.',
    select: rows => rows.filter(row => !/^show\b/i.test(row.statement)),
    legend: el('div.legend.above', PHASES.map(phase => legendItem(phase.color, phase.label))),
    columns: [
      { title: 'Statement', key: 'statement', wide: true,
        cell: row => [withAttributes(el('code.clamped', row.statement), { title: row.statement }),
          el('small', `${row.user_name} · ${row.database_name}`)] },
      { title: 'Calls', key: 'calls', number: format.count },
      { title: 'Mean', key: 'mean_ms', number: format.millis },
      { title: 'p99', key: 'p99_ms', number: format.millis },
      { title: 'Total', key: 'total_ms', number: format.millis },
      { title: 'Time spent in', key: 'lock_ms', cell: timeSplit },
      { title: 'Rows', key: 'rows', number: format.count },
      { title: 'Retries', key: 'retries', number: format.count },
      { title: 'Errors', key: 'errors', number: format.count },
    ],
  })],
};
