// The frame of the console: navigation, theme, time range and the periodic refresh.
import { Unreachable, groupBy, load } from './api.js';
import { byId, el, fill, icon, withAttributes } from './dom.js';
import { plural } from './format.js';
import { INTERVAL_MS } from './history.js';
import { eventsPage } from './page_events.js';
import { heatPage } from './page_heat.js';
import { historyPage } from './page_history.js';
import { backupsPage, importsPage, jobsPage } from './page_jobs.js';
import { metricsPage } from './page_metrics.js';
import { nodesPage } from './page_nodes.js';
import { objectivesPage } from './page_objectives.js';
import { overviewPage } from './page_overview.js';
import { sessionsPage } from './page_sessions.js';
import { statementsPage } from './page_statements.js';
import { tracesPage } from './page_traces.js';
import { timePicker } from './time_picker.js';
import { badge } from './widgets.js';

const PAGES = [overviewPage, nodesPage, metricsPage, heatPage, statementsPage, tracesPage,
  sessionsPage, objectivesPage, jobsPage, backupsPage, importsPage, eventsPage, historyPage];
const REFRESH_MS = INTERVAL_MS / 2;

/** @type {import('./widgets.js').Panel[]} */
let panels = [];
const systemDark = matchMedia('(prefers-color-scheme: dark)');
const status = withAttributes(el('a.status'), { href: '#/overview' });
const rangeChoice = timePicker(refresh);
const links = PAGES.map(
  page => withAttributes(el('a', icon(page.id), page.title), { href: `#/${page.id}` }));

async function refreshStatus() {
  try {
    const { rows } = await load('problems');
    const n = groupBy(rows, 'alert').size;
    const tone = rows.some(row => row.severity === 'critical') ? 'critical' : 'warning';
    fill(status, n === 0 ? badge('ok', 'Healthy') : badge(tone, plural(n, 'problem')));
    document.title = n === 0 ? 'Meridian' : `(${n}) Meridian`;
    byId('offline').hidden = true;
  } catch (error) {
    fill(status, badge('neutral', 'Unknown'));
    byId('offline').hidden = !(error instanceof Unreachable);
  }
}

function refresh() {
  refreshStatus();
  panels.forEach(panel => panel.refresh());
}

async function showIdentity() {
  const { node, rows } = await load('version');
  const own = rows.find(row => row.node === node);
  if (!own) return;
  fill(byId('identity'), el('b', `Served by node ${node}`), el('span', `Release ${own.release}`),
    own.cluster_id && el('span', `Cluster ${own.cluster_id.slice(0, 8)}`));
}

function navigate() {
  const page = PAGES.find(one => location.hash === `#/${one.id}`) || overviewPage;
  const link = links[PAGES.indexOf(page)];
  links.forEach(other => other.removeAttribute('aria-current'));
  link.setAttribute('aria-current', 'page');
  link.scrollIntoView({ block: 'nearest', inline: 'center' });
  byId('title').textContent = page.title;
  byId('subtitle').textContent = page.subtitle;
  rangeChoice.hidden = !page.timed;
  panels.forEach(panel => panel.dispose && panel.dispose());
  panels = page.create();
  byId('page').replaceChildren(...panels.map(panel => panel.root));
  scrollTo(0, 0);
  refresh();
}

/** Follows the system's theme unless the user has chosen the other one. */
function applyTheme() {
  document.documentElement.dataset.theme =
    localStorage.getItem('theme') || (systemDark.matches ? 'dark' : 'light');
}

function toggleTheme() {
  const dark = document.documentElement.dataset.theme !== 'dark';
  if (dark === systemDark.matches) localStorage.removeItem('theme');
  else localStorage.setItem('theme', dark ? 'dark' : 'light');
  applyTheme();
  refresh();
}

const themeButton =
  withAttributes(el('button.theme', icon('theme')), { 'aria-label': 'Light or dark theme' });
themeButton.addEventListener('click', toggleTheme);
systemDark.addEventListener('change', applyTheme);
addEventListener('hashchange', navigate);
document.addEventListener('visibilitychange', refresh);
setInterval(() => document.hidden || refresh(), REFRESH_MS);

applyTheme();
fill(byId('navigation'), links);
fill(byId('controls'), status, rangeChoice, themeButton);
navigate();
showIdentity().catch(() => fill(byId('identity')));
