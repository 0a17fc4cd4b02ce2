// Formats numbers and times for display. An unknown value becomes a dash.
import { now } from './api.js';

export const UNKNOWN = '–';

/**
 * Rounds to about three significant digits.
 * @param {number} value
 */
function short(value) {
  const size = Math.abs(value);
  return String(Number(value.toFixed(size >= 100 ? 0 : size >= 10 ? 1 : 2)));
}

/**
 * @param {number} value
 * @param {[number, string][]} units Sizes and suffixes, the largest first.
 */
function scaled(value, units) {
  if (!Number.isFinite(value)) return UNKNOWN;
  if (value === 0) return '0';
  const [size, suffix] = units.find(unit => Math.abs(value) >= unit[0]) || units[units.length - 1];
  return short(value / size) + suffix;
}

/** @param {number} value */
export function count(value) {
  return scaled(value, [[1e9, 'B'], [1e6, 'M'], [1e3, 'k'], [1, '']]);
}

/** @param {number} value */
export function integer(value) {
  return Number.isFinite(value) ? Math.round(value).toLocaleString('en-US') : UNKNOWN;
}

/** @param {number} value */
export function bytes(value) {
  return scaled(value,
    [[2 ** 40, ' TiB'], [2 ** 30, ' GiB'], [2 ** 20, ' MiB'], [2 ** 10, ' KiB'], [1, ' B']]);
}

/** @param {number} value */
export function micros(value) {
  return scaled(value, [[3.6e9, ' h'], [6e7, ' min'], [1e6, ' s'], [1e3, ' ms'], [1, ' µs']]);
}

/** @param {number} value */
export function millis(value) {
  return micros(value * 1000);
}

/** @param {number} fraction */
export function percent(fraction) {
  return Number.isFinite(fraction) ? `${Math.round(fraction * 100)}%` : UNKNOWN;
}

/**
 * Returns the time since a timestamp of the API.
 * @param {string} timestamp
 */
export function age(timestamp) {
  const seconds = Math.max(0, (now() - Date.parse(timestamp)) / 1000);
  if (Number.isNaN(seconds)) return UNKNOWN;
  if (seconds < 120) return `${Math.floor(seconds)} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} d`;
}

/** @param {string} timestamp */
export function ago(timestamp) {
  return timestamp ? `${age(timestamp)} ago` : UNKNOWN;
}

/**
 * Returns the time of day in UTC, as in the nodes' logs.
 * @param {number} ms
 */
export function clock(ms) {
  return new Date(ms).toISOString().slice(11, 19);
}

/**
 * Returns the day in UTC, such as "Mar 1".
 * @param {number} ms
 */
export function day(ms) {
  return new Date(ms).toLocaleDateString('en-US',
    { month: 'short', day: 'numeric', timeZone: 'UTC' });
}

/**
 * Returns the time of day, after its day unless that is today.
 * @param {number} ms
 */
export function dateAndClock(ms) {
  return day(ms) === day(now()) ? clock(ms) : `${day(ms)} ${clock(ms)}`;
}

/**
 * @param {number} n
 * @param {string} noun
 */
export function plural(n, noun) {
  return `${integer(n)} ${noun}${n === 1 ? '' : 's'}`;
}
