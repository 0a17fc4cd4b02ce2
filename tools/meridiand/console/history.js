// The chosen time range, and the rows that the nodes' history has for it.
import { groupBy, load, now, num } from './api.js';

/** @typedef {import('./api.js').Row} Row */

export const INTERVAL_MS = 5000;
/** @type {{minutes: number, fixed: [number, number] | null}} The last minutes, unless fixed. */
export const range = { minutes: 10, fixed: null };

const POINTS_MAX = 720;
const KEPT_MS = 8 * 86400000;
const SHORTEST_WINDOW_MS = 60000;
// A sample may appear a while after its time.
const OVERLAP_MS = 3 * INTERVAL_MS;

/** @returns {[number, number]} */
export function bounds() {
  const end = Math.floor(now());
  return range.fixed || [end - range.minutes * 60000, end];
}

/** Returns the time that one point of a chart stands for. */
export function stepMs() {
  const [from, to] = bounds();
  return Math.ceil(Math.min(to - from, KEPT_MS) / POINTS_MAX / INTERVAL_MS) * INTERVAL_MS;
}

export class History {
  /**
   * @param {string} name
   * @param {boolean} isSeries Its rows have a time and a node, so new ones can be appended.
   */
  constructor(name, isSeries = false) {
    this.name = name;
    this.isSeries = isSeries;
    /** @type {Row[]} */
    this.rows = [];
    this.choice = '';
    this.loaded = 0;
    this.isWhole = false;
    /** @type {string[]} What was missing from the last answer. */
    this.warnings = [];
    /** @type {Promise<Row[]> | null} */
    this.pending = null;
  }

  /** Returns the rows of the range, oldest first. */
  load() {
    this.pending = this.pending || this.update().finally(() => { this.pending = null; });
    return this.pending;
  }

  /** Returns the warnings that a chart does not show by itself, as it does a silent node. */
  hiddenGaps() {
    return this.warnings.filter(warning => !warning.startsWith('node '));
  }

  /** A long range is loaded again once for each step, and one that has ended only if incomplete. */
  isCurrent() {
    if (this.choice !== JSON.stringify(range)) return false;
    if (this.warnings.length === 0 && bounds()[1] < this.loaded - OVERLAP_MS) return true;
    return now() - this.loaded < stepMs() - INTERVAL_MS;
  }

  async update() {
    if (!this.isCurrent()) await this.fetch();
    // The user may have chosen another range meanwhile.
    while (this.choice !== JSON.stringify(range)) await this.fetch();
    return this.rows;
  }

  async fetch() {
    const choice = JSON.stringify(range);
    const [[from, to], step] = [bounds(), stepMs()];
    const appends = this.isSeries && this.isWhole && choice === this.choice && step === INTERVAL_MS;
    const since = appends ? Math.max(from, this.loaded - OVERLAP_MS) : from;
    const table = await load(`history/${this.name}?since=${since}&until=${to}&step=${step}`);
    const answered = new Set(table.rows.map(row => row.node));
    const kept = appends ? this.rows.filter(
      row => timeOf(row) > from && (timeOf(row) <= since || !answered.has(row.node))) : [];
    this.rows = kept.concat(table.rows);
    if (appends) this.rows.sort((a, b) => timeOf(a) - timeOf(b));
    // When a silent node answers again, its older samples are missing: fetch the whole range next.
    this.isWhole = !appends || this.warnings.every(warning => table.warnings.includes(warning));
    this.choice = choice;
    this.warnings = table.warnings;
    this.loaded = table.time;
  }
}

export const samples = new History('samples', true);
export const tabletLoad = new History('tablet_load', true);

/** @param {Row} row */
export function timeOf(row) {
  return Date.parse(row.time);
}

/**
 * Returns the span that a chart shows. Unless the range is fixed, it starts at the first row.
 * @param {Row[]} rows
 * @returns {[number, number]}
 */
export function timeWindow(rows) {
  const step = stepMs();
  if (range.fixed) {
    const [from, to] = range.fixed.map(time => Math.ceil(time / step) * step);
    return [Math.max(from, to - KEPT_MS), to];
  }
  if (rows.length === 0) return [now() - SHORTEST_WINDOW_MS, now()];
  const end = timeOf(rows[rows.length - 1]);
  return [Math.min(timeOf(rows[0]), end - Math.max(SHORTEST_WINDOW_MS, 12 * step)), end];
}

/** Returns the last sample of each node that is still reporting, whatever the range. */
export async function latestByNode() {
  const since = (Math.floor(now() / INTERVAL_MS) - 3) * INTERVAL_MS;
  const { rows } = await load(`samples?since=${since}`);
  return new Map([...groupBy(rows, 'node')].map(([node, own]) => [node, own[own.length - 1]]));
}

/**
 * Returns a sample's count per second.
 * @param {Row | undefined} sample
 * @param {string} column
 */
export function perSecond(sample, column) {
  return num(sample, column) / num(sample, 'interval_us') * 1e6;
}
