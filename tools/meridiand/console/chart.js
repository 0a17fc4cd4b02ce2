// Time charts of the nodes' samples.
import { groupBy, num } from './api.js';
import { el, fill, themeColor } from './dom.js';
import * as format from './format.js';
import { perSecond, range, samples, stepMs, timeOf, timeWindow } from './history.js';
import { card, legendItem, panel } from './widgets.js';

/**
 * @typedef {import('./api.js').Row} Row
 * @typedef {{label: string, value: (samplesAtOneTime: Row[]) => number}} Series
 * @typedef {object} ChartSpec
 * @property {string} title
 * @property {string} unit
 * @property {(value: number) => string} format
 * @property {(rows: Row[]) => Series[]} series
 * @property {boolean} [stacked]
 */

const SERIES_COLORS = 9;
const DAY_MS = 86400000;
const TICK_MINUTES = [0.25, 0.5, 1, 2, 5, 10, 20, 30, 60, 120, 240, 360, 720, 1440, 2880];

/** @param {number} index */
export function seriesColor(index) {
  return themeColor(`series-${index % SERIES_COLORS + 1}`);
}

/**
 * One series for each node.
 * @param {(sample: Row | undefined) => number} value
 * @returns {ChartSpec['series']}
 */
export function byNode(value) {
  return rows => [...groupBy(rows, 'node').keys()].sort((a, b) => Number(a) - Number(b)).map(
    node => ({ label: `n${node}`, value: at => value(at.find(row => row.node === node)) }));
}

/**
 * The rate of a count over all nodes.
 * @param {string} column
 * @returns {Series['value']}
 */
export function totalRate(column) {
  return at => at.reduce((total, row) => total + perSecond(row, column), 0);
}

/**
 * The highest value of any node. Quantiles of different nodes cannot be combined exactly.
 * @param {string} column
 * @returns {Series['value']}
 */
export function highest(column) {
  return at => Math.max(...at.map(row => num(row, column)).filter(Number.isFinite));
}

/** @type {ChartSpec} */
export const throughput = {
  title: 'Statements',
  unit: 'per second',
  format: format.count,
  stacked: true,
  series: byNode(sample => perSecond(sample, 'statements')),
};

/** @type {ChartSpec} */
export const latency = {
  title: 'Statement latency',
  unit: 'slowest node',
  format: format.micros,
  series: () => [{ label: 'p50', value: highest('statement_p50_us') },
    { label: 'p99', value: highest('statement_p99_us') }],
};

/**
 * Returns round times for the labels of a time axis.
 * @param {number} from
 * @param {number} to
 * @param {number} pixels
 */
export function timeTicks(from, to, pixels) {
  const least = (to - from) / Math.max(1, pixels / 80);
  const step = TICK_MINUTES.map(minutes => minutes * 60000).find(ms => ms >= least) || 4 * DAY_MS;
  const ticks = [];
  for (let v = Math.ceil(from / step) * step; v <= to; v += step) {
    const time = format.clock(v).slice(0, step < 60000 ? 8 : 5);
    ticks.push({ v, label: v % DAY_MS === 0 ? format.day(v) : time });
  }
  return ticks;
}

/**
 * Returns [time, value, value, ...] for each interval. Null leaves a gap.
 * @param {Row[]} rows
 * @param {Series[]} series
 */
function pointsOf(rows, series) {
  const byTime = new Map([...groupBy(rows, 'time').values()].map(at => [timeOf(at[0]), at]));
  const points = [];
  const step = stepMs();
  const last = timeOf(rows[rows.length - 1]);
  for (let time = timeOf(rows[0]); time <= last; time += step) {
    const at = byTime.get(time);
    const values = series.map(one => (at ? one.value(at) : NaN));
    points.push([time, ...values.map(value => (Number.isFinite(value) ? value : null))]);
  }
  // The newest interval may still lack the samples of some nodes.
  const [before, newest] = [last - step, last].map(time => (byTime.get(time) || []).length);
  return newest < before ? points.slice(0, -1) : points;
}

/**
 * @param {ChartSpec} spec
 * @param {Series[]} series
 */
function appearance(spec, series) {
  return {
    labels: ['time', ...series.map((_, i) => `series${i}`)],
    colors: series.map((_, i) => seriesColor(i)),
    stackedGraph: Boolean(spec.stacked),
    stackedGraphNaNFill: 'none',
    fillGraph: Boolean(spec.stacked),
    fillAlpha: 0.22,
    strokeWidth: 1.75,
    pointSize: 2.5, // of a sample without neighbors
    xRangePad: 4,
    highlightCircleSize: 3.5,
    includeZero: true,
    labelsKMG2: spec.format === format.bytes,
    legend: 'never',
    showLabelsOnHighlight: false,
    interactionModel: {},
    gridLineColor: themeColor('line'),
    gridLineWidth: 1,
    axisLineColor: themeColor('line'),
    axisLabelFontSize: 11,
    xAxisHeight: 22,
    axes: {
      x: { drawGrid: false, ticker: timeTicks },
      y: { axisLabelWidth: 54, pixelsPerLabel: 36, axisLabelFormatter: spec.format },
    },
  };
}

/**
 * @param {ChartSpec} spec
 * @returns {import('./widgets.js').Panel}
 */
export function chartPanel(spec) {
  const plot = el('div.plot');
  const legend = el('div.legend');
  const root = card(spec.title, spec.unit, el('div.plot-frame', plot), legend);
  /** @type {Dygraph | null} */
  let graph = null;
  root.classList.add('half');

  /** @param {Row[]} rows */
  const draw = rows => {
    const series = spec.series(rows);
    const file = pointsOf(rows, series);
    /** @param {(number | null)[]} point */
    const describe = ([time, ...values]) => fill(legend,
      series.map((one, i) => legendItem(seriesColor(i), one.label,
        el('b', spec.format(values[i] === null ? NaN : Number(values[i]))))),
      el('span.legend-time', `${format.dateAndClock(Number(time))} UTC`));
    const describeNewest = () => describe(file[file.length - 1]);
    const options = {
      ...appearance(spec, series),
      dateWindow: timeWindow(rows),
      /** @type {(event: Event, x: number, points: unknown, row: number) => void} */
      highlightCallback: (_event, _x, _points, row) => describe(file[row]),
      unhighlightCallback: describeNewest,
    };
    if (graph) graph.updateOptions({ ...options, file });
    else graph = new Dygraph(plot, file, options);
    describeNewest();
  };

  return {
    ...panel(root, async () => {
      const rows = await samples.load();
      plot.style.visibility = rows.length === 0 ? 'hidden' : '';
      if (rows.length === 0) {
        fill(legend, range.fixed ? 'No node has samples of this range.'
          : 'The first sample follows within a few seconds.');
      } else if (root.isConnected) {
        draw(rows);
      }
      return samples.hiddenGaps();
    }),
    dispose: () => graph && graph.destroy(),
  };
}
