// Keeps the samples of the chosen time range, and fetches only those that are new.
import { groupBy, load, now, num } from './api.js';

/** @typedef {import('./api.js').Row} Row */

export const INTERVAL_MS = 5000;
export const range = { minutes: 10 };

const SHORTEST_WINDOW_MS = 60000;
// A sample may appear a while after its time.
const OVERLAP_MS = 3 * INTERVAL_MS;

class History {
  /** @param {string} name */
  constructor(name) {
    this.name = name;
    /** @type {Row[]} */
    this.rows = [];
    this.from = Infinity;
    this.until = 0;
    /** @type {string[]} One for each node that did not answer the last request. */
    this.warnings = [];
    /** @type {Promise<Row[]> | null} */
    this.pending = null;
  }

  /** Returns the rows of the range, oldest first. */
  load() {
    this.pending = this.pending || this.update().finally(() => { this.pending = null; });
    return this.pending;
  }

  async update() {
    const from = Math.floor(now() - range.minutes * 60000);
    const since = from < this.from ? from : Math.max(from, this.until - OVERLAP_MS);
    const table = await load(`${this.name}?since=${since}`);
    const answered = new Set(table.rows.map(row => row.node));
    const kept = this.rows.filter(
      row => timeOf(row) > from && (timeOf(row) <= since || !answered.has(row.node)));
    this.rows = kept.concat(table.rows).sort((a, b) => timeOf(a) - timeOf(b));
    // When a silent node answers again, its older samples are missing: fetch the whole range next.
    const nodeReturned = this.warnings.some(warning => !table.warnings.includes(warning));
    this.from = nodeReturned && since > from ? Infinity : from;
    this.warnings = table.warnings;
    this.until = table.time;
    return this.rows;
  }
}

export const samples = new History('samples');
export const tabletLoad = new History('tablet_load');

/** @param {Row} row */
export function timeOf(row) {
  return Date.parse(row.time);
}

/**
 * Returns the span that a chart shows. It starts at the first row if the nodes are younger than
 * the range.
 * @param {Row[]} rows
 * @returns {[number, number]}
 */
export function timeWindow(rows) {
  if (rows.length === 0) return [now() - SHORTEST_WINDOW_MS, now()];
  const end = timeOf(rows[rows.length - 1]);
  return [Math.min(timeOf(rows[0]), end - SHORTEST_WINDOW_MS), end];
}

/**
 * Returns the last sample of each node that is still reporting.
 * @param {Row[]} rows
 */
export function latestByNode(rows) {
  const recent = rows.filter(row => timeOf(row) > now() - 3 * INTERVAL_MS);
  return new Map([...groupBy(recent, 'node')].map(([node, own]) => [node, own[own.length - 1]]));
}

/**
 * Returns a sample's count per second.
 * @param {Row | undefined} sample
 * @param {string} column
 */
export function perSecond(sample, column) {
  return num(sample, column) / num(sample, 'interval_us') * 1e6;
}
