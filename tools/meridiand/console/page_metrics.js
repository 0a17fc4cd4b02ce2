// Charts of the chosen time range.
import { num } from './api.js';
import { byNode, chartPanel, latency, throughput, totalRate } from './chart.js';
import * as format from './format.js';
import { perSecond } from './history.js';

/** @param {string} column */
const valueByNode = column => byNode(sample => num(sample, column));
/** @param {string} column */
const rateByNode = column => byNode(sample => perSecond(sample, column));

/** @type {import('./chart.js').ChartSpec[]} */
const CHARTS = [
  throughput,
  latency,
  { title: 'Commits', unit: 'per second, by leader', format: format.count, stacked: true,
    series: rateByNode('commits') },
  { title: 'Contention and errors', unit: 'per second', format: format.count,
    series: () => [{ label: 'lock waits', value: totalRate('lock_waits') },
      { label: 'retries', value: totalRate('retries') },
      { label: 'errors', value: totalRate('errors') }] },
  { title: 'Log sync', unit: 'p99', format: format.micros, series: valueByNode('log_sync_p99_us') },
  { title: 'Commit wait', unit: 'p99', format: format.micros,
    series: valueByNode('commit_wait_p99_us') },
  { title: 'CPU', unit: '100% is one core', format: format.percent,
    series: byNode(sample => perSecond(sample, 'cpu_us') / 1e6) },
  { title: 'Memory', unit: 'resident', format: format.bytes,
    series: valueByNode('resident_bytes') },
  { title: 'Sessions', unit: 'open', format: format.count, stacked: true,
    series: valueByNode('sessions') },
  { title: 'Clock bound', unit: 'to either side', format: format.micros,
    series: valueByNode('clock_bound_us') },
  { title: 'Client caches', unit: 'per second', format: format.count,
    series: () => [{ label: 'hits', value: totalRate('cache_hits') },
      { label: 'misses', value: totalRate('cache_misses') }] },
  { title: 'Waits for caches', unit: 'p99 of commits that wait', format: format.micros,
    series: valueByNode('cache_wait_p99_us') },
  { title: 'Change stream lag', unit: 'p99 age of a first change', format: format.micros,
    series: valueByNode('stream_lag_p99_us') },
  { title: 'Watch lag', unit: 'largest, with listeners', format: format.micros,
    series: valueByNode('watch_lag_us') },
  { title: 'Watches catching up', unit: 'largest lag', format: format.micros,
    series: valueByNode('watch_catch_up_lag_us') },
  { title: 'Replication slot lag', unit: 'oldest position', format: format.micros,
    series: valueByNode('slot_lag_us') },
];

/** @type {import('./widgets.js').Page} */
export const metricsPage = {
  id: 'metrics',
  title: 'Metrics',
  subtitle: 'Sampled every five seconds; a longer step shows its worst latency; times are UTC',
  timed: true,
  create: () => CHARTS.map(chartPanel),
};
