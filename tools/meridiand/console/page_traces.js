// Recent traces, and the spans of the chosen one as a waterfall.
import { load, num } from './api.js';
import { el, fill, withAttributes } from './dom.js';
import * as format from './format.js';
import { DataTable, badge, card, panel } from './widgets.js';

/** @typedef {import('./api.js').Row} Row */

/**
 * The colors of the statements page, by the beginning of a span's name.
 * @type {[string, number][]}
 */
const SERIES = [['statement', 1], ['planning', 2], ['lock wait', 3], ['request', 4], ['serve', 6],
  ['replication', 5], ['commit wait', 7], ['retry', 8]];
const OTHER_SERIES = 9;
const TICKS = [0, 0.25, 0.5, 0.75, 1];

/** @param {Row} span */
function colorOf(span) {
  const known = SERIES.find(([name]) => span.name.startsWith(name));
  return `var(--series-${known ? known[1] : OTHER_SERIES})`;
}

/** @param {Row} span */
function holderOf(span) {
  if (span.holder_session) return `held by session ${span.holder_session} of ${span.holder_user}`;
  if (span.holder_transaction) return `held by transaction ${span.holder_transaction}`;
  return span.holder_user && 'held by a session that you may not see';
}

/** @param {Row} span */
function labelOf(span) {
  const details = [span.peer ? `node ${span.node} → ${span.peer}` : `node ${span.node}`,
    span.tablet && `tablet ${span.tablet}`, holderOf(span)].filter(Boolean);
  const label = el('div.span-label', el('b', span.name), ' ',
    span.sqlstate !== '' && badge('critical', span.sqlstate), el('small', details.join(' · ')));
  label.style.paddingLeft = `${16 * num(span, 'depth')}px`;
  return label;
}

/**
 * @param {Row} span
 * @param {number} totalMs
 */
function spanRow(span, totalMs) {
  const bar = withAttributes(el('span'),
    { title: `Starts after ${format.millis(num(span, 'start_ms'))}` });
  bar.style.left = `${100 * num(span, 'start_ms') / totalMs || 0}%`;
  bar.style.width = `${100 * num(span, 'duration_ms') / totalMs || 0}%`;
  bar.style.background = colorOf(span);
  return el('div.span', labelOf(span), el('div.span-track', bar),
    el('div.span-time', format.millis(num(span, 'duration_ms'))));
}

/**
 * @param {Row} trace
 * @param {Row[]} spans
 */
function waterfall(trace, spans) {
  if (spans.length === 0) return [el('p.empty', 'Newer traces have displaced this one.')];
  const totalMs = num(trace, 'duration_ms');
  const dropped = num(trace, 'dropped_spans');
  const facts = [`${trace.user_name} · ${trace.database_name}`, `session ${trace.session_id}`,
    format.plural(num(trace, 'rows'), 'row'), `trace ${trace.trace_id}`,
    dropped > 0 && `${format.plural(dropped, 'short span')} left out`].filter(Boolean);
  return [
    el('div.trace-head', el('code', trace.statement), el('small', facts.join(' · '))),
    el('div.span.span-axis', el('div'),
      el('div.span-ticks', TICKS.map(tick => el('span', format.millis(tick * totalMs))))),
    ...spans.map(span => spanRow(span, totalMs)),
  ];
}

/** Spans are loaded once for each choice, because a finished trace does not change. */
function waterfallPanel() {
  /** @type {Row | null} */
  let chosen = null;
  /** @type {WeakSet<Row>} */
  const shown = new WeakSet();
  const body = el('div.waterfall', el('p.empty', 'Choose a statement below to see its spans.'));
  const { root, refresh } = panel(card('Waterfall', null, body), async () => {
    const trace = chosen;
    if (trace === null || shown.has(trace)) return [];
    const { rows, warnings } = await load('spans');
    if (trace !== chosen) return [];
    fill(body, waterfall(trace, rows.filter(span => span.statement_id === trace.statement_id)));
    if (warnings.length === 0) shown.add(trace);
    return warnings;
  });
  /** @param {Row} trace */
  const choose = trace => {
    chosen = trace;
    shown.delete(trace);
    scrollTo(0, 0);
    refresh();
  };
  return { root, refresh, choose };
}

/** @param {(trace: Row) => void} choose */
function listPanel(choose) {
  /** @param {Row} trace */
  const statementCell = trace => {
    const button = el('button.trace-link', el('code.clamped', trace.statement));
    button.addEventListener('click', () => choose(trace));
    return [button, el('small', `${trace.user_name} · ${trace.database_name}`)];
  };
  const table = new DataTable([
    { title: 'Started', key: 'started', cell: row => format.ago(row.started) },
    { title: 'Statement', key: 'statement', wide: true, cell: statementCell },
    { title: 'Duration', key: 'duration_ms', number: format.millis },
    { title: 'Spans', key: 'spans', number: format.integer },
    { title: 'Retries', key: 'retries', number: format.integer },
    { title: 'Node', key: 'node' },
    { title: 'Kept as', key: 'reason' },
    { title: 'Error', key: 'sqlstate',
      cell: row => row.sqlstate !== '' && badge('critical', row.sqlstate) },
  ], 'No statement has been slow or sampled yet.');
  return panel(card('Newest first', table.searchBox(), table.root), async () => {
    const { rows, warnings } = await load('traces');
    table.show(rows.filter(row => !/^show\b/i.test(row.statement)));
    return warnings;
  });
}

/** @type {import('./widgets.js').Page} */
export const tracesPage = {
  id: 'traces',
  title: 'Traces',
  subtitle: 'Slow and sampled statements of all nodes; SHOW statements are left out',
  create: () => {
    const detail = waterfallPanel();
    return [detail, listPanel(detail.choose)];
  },
};
