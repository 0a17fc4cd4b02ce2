// Who blocks whom, and all sessions.
import { load } from './api.js';
import { el, fill } from './dom.js';
import * as format from './format.js';
import { badge, card, panel, tablePanel } from './widgets.js';

/** @typedef {import('./api.js').Row} Row */

/**
 * Any client can choose the application name, so the statement must match too.
 * @param {Row} session
 */
function isApiRequest({ application_name: application, statement }) {
  return application === 'meridian http' && /^(SHOW \w+( \w+)?)?$/.test(statement);
}

/** @param {Row} session */
function sessionState({ state }) {
  const tone = state === 'active' ? 'info' : state === 'idle' ? 'neutral' : 'warning';
  return badge(tone, state || 'hidden');
}

/**
 * Returns the name by which waits_for refers to the owner of a lock.
 * @param {Row} lock
 */
const ownerOf = lock => lock.session_id || lock.transaction_id;
/** @param {Row} lock */
const blockersOf = lock => lock.waits_for.split(', ');

/**
 * @param {string} owner
 * @param {Row | undefined} session
 * @param {Row | undefined} wait
 */
function describeOwner(owner, session, wait) {
  return el('div.party',
    el('h3', session ? `Session ${owner}` : `Transaction ${owner}`,
      wait ? badge('warning', `waiting ${format.age(wait.since)}`) : badge('critical', 'blocking'),
      session ? el('span.muted', [session.user_name, session.application_name, `n${session.node}`,
        !wait && `${session.state} for ${format.age(session.state_since)}`,
      ].filter(Boolean).join(' · ')) : null),
    session ? el('code.clamped', session.statement) : null,
    wait ? el('small', `Wants ${wait.mode} lock on `, el('code', wait.key))
      : el('small', session ? ['End it with ', el('code', `CANCEL SESSION ${owner}`)] : null));
}

/**
 * Returns a tree for each blocker that does not wait itself. A waiter appears once, which also ends
 * the cycle of a deadlock.
 * @param {Row[]} waits
 * @param {Row[]} sessions
 */
function blockingTrees(waits, sessions) {
  const sessionOf = new Map(sessions.map(session => [session.session_id, session]));
  const waitOf = new Map(waits.map(wait => [ownerOf(wait), wait]));
  const shown = new Set();
  /** @type {(owner: string) => HTMLElement} */
  const tree = owner => {
    shown.add(owner);
    const waiters = [...waitOf].filter(([id, wait]) => !shown.has(id) &&
      blockersOf(wait).includes(owner)).map(([id]) => id);
    waiters.forEach(id => shown.add(id));
    return el('li', describeOwner(owner, sessionOf.get(owner), waitOf.get(owner)),
      waiters.length > 0 && el('ul', waiters.map(tree)));
  };
  const blockers = [...new Set(waits.flatMap(blockersOf))]
    .sort((a, b) => Number(waitOf.has(a)) - Number(waitOf.has(b)));
  return blockers.map(owner => !shown.has(owner) && tree(owner));
}

function blockingPanel() {
  const body = el('div');
  return panel(card('Who blocks whom', null, body), async () => {
    const [locks, sessions] = await Promise.all([load('locks'), load('sessions')]);
    const waits = locks.rows.filter(lock => lock.waits_for);
    fill(body, waits.length > 0 ? el('ul.blocking', blockingTrees(waits, sessions.rows))
      : el('p.empty', 'No transaction is waiting for a lock.'));
    return locks.warnings;
  });
}

/** @type {import('./widgets.js').Page} */
export const sessionsPage = {
  id: 'sessions',
  title: 'Sessions',
  subtitle: 'Lock waits and connections on all nodes',
  create: () => [blockingPanel(), tablePanel({
    title: 'Sessions',
    source: 'sessions',
    empty: 'No client is connected.',
    select: rows => rows.filter(row => !isApiRequest(row)),
    columns: [
      { title: 'Session', key: 'session_id' },
      { title: 'State', key: 'state', cell: sessionState },
      { title: 'For', key: 'state_since', cell: row => format.age(row.state_since) },
      { title: 'Role', key: 'user_name' },
      { title: 'Application', key: 'application_name',
        cell: row => [row.application_name, el('small', row.client_address)] },
      { title: 'Statement', key: 'statement', wide: true,
        cell: row => el('code.clamped', row.statement) },
    ],
  })],
};
