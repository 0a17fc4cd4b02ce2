// Jobs, the backups among them, and moves from other databases.
import { num } from './api.js';
import { el } from './dom.js';
import * as format from './format.js';
import { badge, meter, tablePanel } from './widgets.js';

/** @typedef {import('./api.js').Row} Row */

/** @type {Map<string, import('./widgets.js').Tone>} */
const TONES = new Map([['running', 'info'], ['done', 'ok'], ['failed', 'critical'],
  ['paused', 'warning'], ['cancelling', 'warning']]);

/** @param {Row} job */
const jobState = job => badge(TONES.get(job.state) || 'neutral', job.state);

/** @param {Row} job */
function progress(job) {
  const copied = num(job, 'bytes_copied') / num(job, 'bytes_to_copy');
  return copied >= 0 && !job.ended ? el('span.usage', meter(copied), format.percent(copied))
    : format.integer(num(job, 'done'));
}

/** @type {import('./widgets.js').Column[]} */
const JOB_COLUMNS = [
  { title: 'Job', key: 'job_id' },
  { title: 'State', key: 'state', cell: jobState },
  { title: 'Kind', key: 'kind' },
  { title: 'Description', key: 'what', wide: true,
    cell: job => [job.what, job.waits_for && el('small', `Waiting for: ${job.waits_for}`),
      job.error && el('small.error', job.error)] },
  { title: 'Progress', key: 'done', number: format.integer, cell: progress },
  { title: 'Node', key: 'node', cell: job => (job.node ? `n${job.node}` : format.UNKNOWN) },
  { title: 'Created', key: 'created', cell: job => format.ago(job.created) },
  { title: 'Ended', key: 'ended', cell: job => format.ago(job.ended) },
];

/** @param {Row[]} jobs */
const newestFirst = jobs => jobs.slice().reverse();

/** @type {import('./widgets.js').Page} */
export const jobsPage = {
  id: 'jobs',
  title: 'Jobs',
  subtitle: 'Schema changes, replica moves, backups and other background work',
  create: () => [
    tablePanel({ title: 'In progress', source: 'jobs', columns: JOB_COLUMNS.slice(0, -1),
      empty: 'No job is in progress.', select: rows => rows.filter(job => !job.ended) }),
    tablePanel({ title: 'Ended', source: 'jobs', columns: JOB_COLUMNS,
      empty: 'No job has ended yet.', select: rows => newestFirst(rows.filter(job => job.ended)) }),
  ],
};

/** @type {import('./widgets.js').Page} */
export const backupsPage = {
  id: 'backups',
  title: 'Backups',
  subtitle: 'Schedules, and recent backups, verifications and restores',
  create: () => [
    tablePanel({
      title: 'Schedules',
      source: 'backups',
      empty: 'No backups are scheduled. Start them with CREATE BACKUP SCHEDULE.',
      columns: [
        { title: 'Destination', key: 'destination', cell: row => el('b', row.destination) },
        { title: 'State', key: 'state', cell: jobState },
        { title: 'Backed up to', key: 'backed_up_to', cell: row => format.ago(row.backed_up_to) },
        { title: 'Every', key: 'every' },
        { title: 'Full every', key: 'full_every' },
        { title: 'Kept for', key: 'keep' },
        { title: 'Last error', key: 'last_error', wide: true,
          cell: row => (row.last_error ? el('span.error', row.last_error) : format.UNKNOWN) },
      ],
    }),
    tablePanel({ title: 'Recent jobs', source: 'jobs', columns: JOB_COLUMNS,
      empty: 'No backup has run recently.',
      select: rows => newestFirst(rows.filter(job => /backup|restore|standby/.test(job.kind))) }),
  ],
};

/** @param {Row} source */
function importState(source) {
  if (source.error) return badge('critical', 'stopped');
  return badge(source.state === 'cut over' ? 'ok' : 'info', source.state);
}

/** @param {Row} source */
function comparison(source) {
  const n = num(source, 'differences');
  if (!source.compared_at) return format.UNKNOWN;
  return [badge(n > 0 ? 'critical' : 'ok', format.plural(n, 'difference')),
    el('small', format.ago(source.compared_at))];
}

/** @type {import('./widgets.js').Page} */
export const importsPage = {
  id: 'imports',
  title: 'Imports',
  subtitle: 'Moves from running MySQL and PostgreSQL servers',
  create: () => [
    tablePanel({
      title: 'Sources',
      source: 'imports',
      empty: 'No move is in progress. Start one with meridian import --follow.',
      columns: [
        { title: 'Into', key: 'schema_name',
          cell: row => el('b', `${row.database_name}.${row.schema_name}`) },
        { title: 'State', key: 'state', cell: importState },
        { title: 'Source', key: 'url', wide: true,
          cell: row => [`${row.source}: ${row.url}`, row.error && el('small.error', row.error)] },
        { title: 'Rows copied', key: 'rows_copied', number: format.integer },
        { title: 'Transactions', key: 'transactions', number: format.integer },
        { title: 'Lag', key: 'lag_seconds',
          number: seconds => (seconds >= 0 ? `${format.integer(seconds)} s` : format.UNKNOWN) },
        { title: 'Last comparison', key: 'compared_at', cell: comparison },
      ],
    }),
  ],
};
