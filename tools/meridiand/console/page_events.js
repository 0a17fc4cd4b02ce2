// The warnings and errors that the nodes have logged.
import { el } from './dom.js';
import { badge, tablePanel } from './widgets.js';

/** @type {import('./widgets.js').Page} */
export const eventsPage = {
  id: 'events',
  title: 'Events',
  subtitle: 'The last 1,000 warnings and errors of each node',
  create: () => [tablePanel({
    title: 'Newest first',
    source: 'events',
    empty: 'No node has logged a warning.',
    select: rows => rows.slice().reverse(),
    columns: [
      { title: 'Time (UTC)', key: 'time', cell: row => row.time.slice(0, 19).replace('T', ' ') },
      { title: 'Level', key: 'level',
        cell: row => badge(row.level === 'error' ? 'critical' : 'warning', row.level) },
      { title: 'Node', key: 'node', cell: row => `n${row.node}` },
      { title: 'Event', key: 'event', cell: row => el('b', row.event) },
      { title: 'Details', key: 'fields', wide: true, cell: row => el('code', row.fields) },
    ],
  })],
};
