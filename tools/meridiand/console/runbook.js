// Shows a section of docs/operations/alerts.md, which the server includes.
import { request } from './api.js';
import { el } from './dom.js';

/** @type {Promise<string> | null} */
let manual = null;

/**
 * Renders code and emphasis. A link leads to the manual, which is not served, so it is named.
 * @param {string} text
 */
function inline(text) {
  return text.split(/(`[^`]+`|\*\*[^*]+\*\*|\[[^\]]+\]\([^)]+\))/).flatMap(part => {
    const link = /^\[(.+)\]\((?:.*\/)?([^#]+).*\)$/.exec(part);
    if (link) return [link[1], el('span.muted', ` (${link[2]})`)];
    if (part.startsWith('`')) return el('code', part.slice(1, -1));
    return part.startsWith('**') ? el('strong', part.slice(2, -2)) : part;
  });
}

/** @param {string} block A paragraph or a numbered list. */
function render(block) {
  /** @param {string} text */
  const unwrap = text => inline(text.trim().replace(/\s+/g, ' '));
  const items = block.split(/^\d+\. /m).slice(1);
  return items.length > 0 ? el('ol', items.map(item => el('li', unwrap(item))))
    : el('p', unwrap(block));
}

/** @param {string} alert */
export async function runbook(alert) {
  manual = manual || request('alerts.md').then(response => response.text());
  const text = await manual.catch(() => {
    manual = null;
    return '';
  });
  const section = text.split(/^## /m).find(part => part.startsWith(`${alert}\n`));
  if (!section) return [el('p', `See ${alert} in docs/operations/alerts.md.`)];
  return section.trim().split('\n\n').slice(1).map(render);
}
