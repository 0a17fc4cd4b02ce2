// Reads the JSON API of the node that serves the console.

/**
 * A row by column name. Null becomes "", and every other value its text.
 * @typedef {Record<string, string>} Row
 * @typedef {{node: string, time: number, rows: Row[], warnings: string[]}} Table
 */

const TIMEOUT_MS = 15000;

/** @type {Map<string, Promise<Table>>} */
const inFlight = new Map();
let clockOffset = 0;

/** The node could not be reached, as opposed to answering with an error. */
export class Unreachable extends Error {}

/** Returns the node's wall clock in milliseconds, which may differ from the browser's. */
export function now() {
  return Date.now() + clockOffset;
}

/**
 * Fetches a path next to the page. The base omits credentials, which fetch() rejects in a URL.
 * @param {string} path
 */
export async function request(path) {
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), TIMEOUT_MS);
  try {
    const url = new URL(path, location.origin + location.pathname);
    return await fetch(url.href, { signal: abort.signal });
  } catch (cause) {
    throw new Unreachable('The node does not answer.');
  } finally {
    clearTimeout(timer);
  }
}

/**
 * @param {string} name
 * @returns {Promise<Table>}
 */
async function fetchTable(name) {
  const response = await request(`api/v1/${name}`);
  if (response.headers.get('Content-Type') !== 'application/json') {
    throw new Error(await response.text());
  }
  const body = await response.json();
  if (body.error) throw new Error(`${body.error.message}. ${body.error.hint}`);
  /** @type {{columns: {name: string}[], rows: unknown[][]}} */
  const { columns, rows } = body;
  const time = Date.parse(body.time);
  clockOffset = time - Date.now();
  return {
    node: String(body.node),
    time,
    warnings: body.warnings,
    rows: rows.map(row => Object.fromEntries(
      columns.map((column, i) => [column.name, row[i] === null ? '' : String(row[i])]))),
  };
}

/**
 * Loads a table. Callers that ask for the same one at the same time share a request.
 * @param {string} name
 */
export function load(name) {
  const pending = inFlight.get(name) || fetchTable(name).finally(() => inFlight.delete(name));
  inFlight.set(name, pending);
  return pending;
}

/**
 * Returns a column as a number, or NaN if it is null or there is no row.
 * @param {Row | undefined} row
 * @param {string} column
 */
export function num(row, column) {
  return row ? parseFloat(row[column]) : NaN;
}

/**
 * Adds up the known values of a column. Returns NaN if all are unknown.
 * @param {Row[]} rows
 * @param {string} column
 */
export function sum(rows, column) {
  const known = rows.map(row => num(row, column)).filter(Number.isFinite);
  return known.length === 0 && rows.length > 0 ? NaN : known.reduce((a, b) => a + b, 0);
}

/**
 * @param {Row[]} rows
 * @param {string} column
 */
export function groupBy(rows, column) {
  /** @type {Map<string, Row[]>} */
  const groups = new Map();
  for (const row of rows) {
    const group = groups.get(row[column]);
    if (group) group.push(row);
    else groups.set(row[column], [row]);
  }
  return groups;
}
