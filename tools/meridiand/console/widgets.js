// The parts that pages are made of.
import { Unreachable, load } from './api.js';
import { el, fill, withAttributes } from './dom.js';

/**
 * @typedef {import('./api.js').Row} Row
 * @typedef {import('./dom.js').Child} Child
 * @typedef {'ok' | 'info' | 'warning' | 'critical' | 'neutral'} Tone
 */

/**
 * A part of a page that loads its own data, so that a failure affects only that part.
 * @typedef {object} Panel
 * @property {HTMLElement} root
 * @property {() => Promise<void>} refresh Never rejects.
 * @property {() => void} [dispose]
 */

/**
 * @typedef {object} Page
 * @property {import('./dom.js').IconName} id
 * @property {string} title
 * @property {string} subtitle
 * @property {boolean} [timed] Whether the time range applies.
 * @property {() => Panel[]} create
 */

/**
 * @param {HTMLElement} root
 * @param {() => Promise<string[] | void>} update May return warnings.
 * @returns {Panel}
 */
export function panel(root, update) {
  const notice = withAttributes(el('p.notice'), { role: 'status' });
  root.append(notice);
  const refresh = async () => {
    try {
      fill(notice, (await update() || []).join('; '));
      root.classList.remove('stale');
    } catch (error) {
      const explained = error instanceof Error && !(error instanceof Unreachable);
      fill(notice, explained ? `Not up to date: ${error.message}` : '');
      root.classList.add('stale');
    }
  };
  return { root, refresh };
}

/**
 * @param {string} title
 * @param {Child | Child[]} aside Shown opposite the title.
 * @param {...Child} body
 */
export function card(title, aside, ...body) {
  return el('section.card', el('header', el('h2', title), el('div.aside', aside)), body);
}

/**
 * @param {Tone} tone
 * @param {string} text
 */
export function badge(tone, text) {
  return el(`span.badge.${tone}`, text);
}

/**
 * @param {number} fraction
 * @param {Tone} tone
 */
export function meter(fraction, tone = 'info') {
  const bar = el(`span.${tone}`);
  bar.style.width = `${Math.min(100, 100 * fraction || 0)}%`;
  return el('span.meter', bar);
}

/**
 * @param {string} color
 * @param {...Child} label
 */
export function legendItem(color, ...label) {
  const swatch = el('i');
  swatch.style.background = color;
  return el('span.legend-item', swatch, label);
}

/**
 * A row of buttons of which one is pressed.
 * @param {string[]} labels
 * @param {number} chosen
 * @param {(index: number) => void} onChoose
 */
export function segmented(labels, chosen, onChoose) {
  const buttons = labels.map(label => el('button', label));
  /** @param {number} index */
  const press = index => buttons.forEach(
    (button, i) => button.setAttribute('aria-pressed', String(i === index)));
  buttons.forEach((button, i) => button.addEventListener('click', () => {
    press(i);
    onChoose(i);
  }));
  press(chosen);
  return el('div.segmented', buttons);
}

/**
 * @typedef {object} Column
 * @property {string} title
 * @property {string} key The column of the API that it is sorted by, and shows by default.
 * @property {(row: Row) => Child | Child[]} [cell]
 * @property {(value: number) => string} [number] Formats the key's value, aligned right.
 * @property {boolean} [wide] Takes the remaining width, and wraps.
 */

const ROWS_SHOWN_MAX = 200;
const collator = new Intl.Collator('en', { numeric: true });

/** A table that keeps its order and filter while its rows are replaced. */
export class DataTable {
  /**
   * @param {Column[]} columns
   * @param {string} emptyText
   */
  constructor(columns, emptyText) {
    this.columns = columns;
    this.emptyText = emptyText;
    /** @type {Row[]} */
    this.rows = [];
    this.filter = '';
    /** @type {Column | null} */
    this.sortedBy = null;
    this.descending = false;
    this.headers = columns.map(column => this.header(column));
    this.body = el('tbody');
    this.footer = el('p.empty', 'Loading…');
    this.root = el('div',
      el('div.scroll', el('table', el('thead', el('tr', this.headers)), this.body)), this.footer);
  }

  /** @param {Column} column */
  header(column) {
    const button = el('button', column.title);
    const header = el(column.number ? 'th.number' : 'th', button);
    button.addEventListener('click', () => {
      this.descending = this.sortedBy === column ? !this.descending : Boolean(column.number);
      this.sortedBy = column;
      this.headers.forEach(other => other.removeAttribute('aria-sort'));
      header.setAttribute('aria-sort', this.descending ? 'descending' : 'ascending');
      this.show(this.rows);
    });
    return header;
  }

  searchBox() {
    const input = withAttributes(document.createElement('input'),
      { 'type': 'search', 'placeholder': 'Filter', 'aria-label': 'Filter rows' });
    input.addEventListener('input', () => {
      this.filter = input.value.toLowerCase();
      this.show(this.rows);
    });
    return input;
  }

  /** @param {Row[]} rows */
  show(rows) {
    this.rows = rows;
    const matching = rows.filter(
      row => Object.values(row).some(value => value.toLowerCase().includes(this.filter)));
    if (this.sortedBy) {
      const { key, number } = this.sortedBy;
      matching.sort((a, b) => (this.descending ? -1 : 1) *
        (number ? Number(a[key]) - Number(b[key]) : collator.compare(a[key], b[key])));
    }
    fill(this.body, matching.slice(0, ROWS_SHOWN_MAX).map(
      row => el('tr', this.columns.map(column => cellOf(column, row)))));
    if (matching.length > ROWS_SHOWN_MAX) {
      fill(this.footer, `Showing ${ROWS_SHOWN_MAX} of ${matching.length} rows.`);
    } else {
      fill(this.footer, matching.length === 0 &&
        (rows.length > 0 ? 'No row matches the filter.' : this.emptyText));
    }
  }
}

/**
 * @param {Column} column
 * @param {Row} row
 */
function cellOf(column, row) {
  const value = row[column.key];
  const plain = column.number ? column.number(parseFloat(value)) : value;
  return el(column.number ? 'td.number' : column.wide ? 'td.wide' : 'td',
    column.cell ? column.cell(row) : plain);
}

/**
 * A card with a searchable table of the API.
 * @param {object} spec
 * @param {string} spec.title
 * @param {string} spec.source
 * @param {Column[]} spec.columns
 * @param {string} spec.empty
 * @param {(rows: Row[]) => Row[]} [spec.select] Chooses and orders the rows.
 * @param {Child} [spec.legend]
 */
export function tablePanel({ title, source, columns, empty, select, legend }) {
  const table = new DataTable(columns, empty);
  return panel(card(title, table.searchBox(), legend || null, table.root), async () => {
    const { rows, warnings } = await load(source);
    table.show(select ? select(rows) : rows);
    return warnings;
  });
}
