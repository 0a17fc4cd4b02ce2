// The load of the key space over time: a row for each tablet, in key order.
import { load, num } from './api.js';
import { timeTicks } from './chart.js';
import { el, fill, themeColor, withAttributes } from './dom.js';
import * as format from './format.js';
import { samples, stepMs, tabletLoad, timeOf, timeWindow } from './history.js';
import { card, panel, segmented, tablePanel } from './widgets.js';

/**
 * @typedef {import('./api.js').Row} Row
 * @typedef {object} Grid
 * @property {Row[]} tablets
 * @property {number} start The time of the first column.
 * @property {number} step The time between columns.
 * @property {number} columns
 * @property {Float32Array} cells Keys per second, row after row.
 * @property {number} peak
 */

const KINDS = [
  { label: 'All', columns: ['reads_per_s', 'writes_per_s'] },
  { label: 'Reads', columns: ['reads_per_s'] },
  { label: 'Writes', columns: ['writes_per_s'] },
];
const SHADES = 7;
const LABEL_HEIGHT = 18;
const HEIGHT_MAX = 520;

/** @param {Row} tablet */
function spanOf(tablet) {
  return `${tablet.start_key || 'start'} → ${tablet.end_key || 'end'}`;
}

/**
 * Tablets that have been merged away since have no row.
 * @param {Row[]} tablets
 * @param {Row[]} loads
 * @param {[number, number]} window
 * @param {string[]} columnsToAdd
 * @returns {Grid}
 */
function gridOf(tablets, loads, [start, end], columnsToAdd) {
  const step = stepMs();
  const columns = Math.round((end - start) / step) + 1;
  const cells = new Float32Array(tablets.length * columns);
  const rowOf = new Map(tablets.map((tablet, i) => [tablet.tablet_id, i]));
  let peak = 1;
  for (const sample of loads) {
    const row = rowOf.get(sample.tablet_id);
    const column = Math.round((timeOf(sample) - start) / step);
    if (row === undefined || column < 0 || column >= columns) continue;
    for (const name of columnsToAdd) cells[row * columns + column] += num(sample, name);
    peak = Math.max(peak, cells[row * columns + column]);
  }
  return { tablets, start, step, columns, cells, peak };
}

/**
 * Paints the hottest cells last and at least two pixels high, so that one hot tablet among a
 * thousand stays visible. The scale is the square root of the load.
 * @param {HTMLCanvasElement} canvas
 * @param {Grid} grid
 */
function paint(canvas, { tablets, columns, cells, peak }) {
  canvas.width = Math.round(canvas.clientWidth * devicePixelRatio);
  canvas.height = Math.round(canvas.clientHeight * devicePixelRatio);
  const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
  const width = canvas.width / columns;
  const height = canvas.height / tablets.length;
  const gap = height > 8 ? Math.round(devicePixelRatio) : 0;
  const paths = Array.from({ length: SHADES + 1 }, () => new Path2D());
  cells.forEach((value, i) => {
    const [row, column] = [Math.floor(i / columns), i % columns];
    const [x, y] = [Math.round(column * width), Math.round(row * height)];
    if (value === 0 && column > 0) return;
    const cellHeight = Math.max(2, Math.round((row + 1) * height) - y - gap);
    if (column === 0) paths[0].rect(0, y, canvas.width, cellHeight);
    paths[Math.ceil(Math.sqrt(value / peak) * SHADES)]
      .rect(x, y, Math.round((column + 1) * width) - x, cellHeight);
  });
  paths.forEach((path, shade) => {
    context.fillStyle = themeColor(`heat-${shade}`);
    context.fill(path);
  });
}

/**
 * @param {string} text
 * @param {'top' | 'left'} side
 * @param {number} fraction
 */
function axisLabel(text, side, fraction) {
  const label = withAttributes(el('span', text), { title: text });
  label.style[side] = `${100 * fraction}%`;
  return label;
}

class HeatMap {
  constructor() {
    this.canvas = withAttributes(document.createElement('canvas'),
      { 'role': 'img', 'aria-label': 'Load of each tablet over time' });
    this.keys = el('div.heat-keys');
    this.times = el('div.heat-times');
    this.peak = el('span');
    this.pointed = el('span.legend-time');
    const shades = Array.from({ length: SHADES + 1 }, (_, shade) => {
      const swatch = el('i');
      swatch.style.background = `var(--heat-${shade})`;
      return swatch;
    });
    this.root = el('div', el('div.heat', this.keys, this.canvas, this.times),
      el('div.legend', el('span.ramp', '0', el('span', shades), this.peak), this.pointed));
  }

  /** @param {Grid} grid */
  show(grid) {
    const { tablets, start, step, columns } = grid;
    const height = Math.min(HEIGHT_MAX, 36 * tablets.length);
    const every = Math.ceil(LABEL_HEIGHT * tablets.length / height);
    const span = columns * step;
    this.canvas.style.height = `${height}px`;
    paint(this.canvas, grid);
    fill(this.keys, tablets.map((tablet, i) => i % every === 0 &&
      axisLabel(tablet.start_key || 'system', 'top', (i + 0.5) / tablets.length)));
    fill(this.times, timeTicks(start, start + span * 0.96, this.canvas.clientWidth)
      .map(tick => axisLabel(tick.label, 'left', (tick.v - start) / span)));
    fill(this.peak, `${format.count(grid.peak)} keys/s`);
    this.canvas.onpointermove = this.canvas.onpointerdown = event => this.describe(grid, event);
    this.canvas.onpointerleave = () => fill(this.pointed);
  }

  /**
   * @param {Grid} grid
   * @param {PointerEvent} event
   */
  describe({ tablets, start, step, columns, cells }, event) {
    const row = Math.floor(event.offsetY / this.canvas.clientHeight * tablets.length);
    const column = Math.floor(event.offsetX / this.canvas.clientWidth * columns);
    if (!tablets[row] || column < 0 || column >= columns) return;
    fill(this.pointed, `Tablet ${tablets[row].tablet_id}, ${spanOf(tablets[row])}, at ` +
      `${format.dateAndClock(start + column * step)}: `,
    el('b', `${format.integer(cells[row * columns + column])} keys/s`));
  }
}

function heatPanel() {
  const map = new HeatMap();
  let kind = KINDS[0];
  const choice = segmented(KINDS.map(one => one.label), 0, index => {
    kind = KINDS[index];
    heat.refresh();
  });
  const heat = panel(card('Keys per second', choice, map.root), async () => {
    const [tablets, loads, history] =
      await Promise.all([load('tablets'), tabletLoad.load(), samples.load()]);
    map.show(gridOf(tablets.rows, loads, timeWindow(history), kind.columns));
    return tabletLoad.hiddenGaps();
  });
  return heat;
}

/** @param {Row} tablet */
const keysPerSecond = tablet => num(tablet, 'reads_per_s') + num(tablet, 'writes_per_s');

/** @type {import('./widgets.js').Page} */
export const heatPage = {
  id: 'heat',
  title: 'Key heat map',
  subtitle: 'Where in the key space the load is, over time',
  timed: true,
  create: () => [heatPanel(), tablePanel({
    title: 'Tablets, busiest first',
    source: 'tablets',
    empty: 'No tablets.',
    select: rows => rows.slice().sort((a, b) => keysPerSecond(b) - keysPerSecond(a)),
    columns: [
      { title: 'Tablet', key: 'tablet_id' },
      { title: 'Keys', key: 'start_key', wide: true, cell: row => el('code', spanOf(row)) },
      { title: 'Reads/s', key: 'reads_per_s', number: format.integer },
      { title: 'Writes/s', key: 'writes_per_s', number: format.integer },
      { title: 'Size', key: 'bytes', number: format.bytes },
      { title: 'Leader', key: 'leader', cell: row => `n${row.leader}` },
      { title: 'Replicas', key: 'replicas' },
    ],
  })],
};
