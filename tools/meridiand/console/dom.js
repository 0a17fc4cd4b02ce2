// Builds elements. Strings always become text nodes, so data can never become markup.

/** @typedef {Node | string | number | null | false} Child */

/**
 * @param {string} spec A tag name followed by classes, such as "div.card.wide".
 * @param {...(Child | Child[])} children Null and false are skipped.
 * @returns {HTMLElement}
 */
export function el(spec, ...children) {
  const [tag, ...classes] = spec.split('.');
  const element = document.createElement(tag);
  element.classList.add(...classes);
  element.append(...toNodes(children));
  return element;
}

/** @param {(Child | Child[])[]} children */
function toNodes(children) {
  return children.flat().flatMap(child => {
    if (child === null || child === false) return [];
    return child instanceof Node ? child : String(child);
  });
}

/**
 * Replaces the children, unless the user has selected text in them and may be copying it.
 * @param {Element} parent
 * @param {...(Child | Child[])} children
 */
export function fill(parent, ...children) {
  const selection = getSelection();
  if (selection && !selection.isCollapsed && parent.contains(selection.anchorNode)) return;
  parent.replaceChildren(...toNodes(children));
}

/**
 * @template {Element} T
 * @param {T} element
 * @param {Record<string, string>} attributes
 * @returns {T}
 */
export function withAttributes(element, attributes) {
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  return element;
}

/** @param {string} id */
export function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}

/**
 * Returns the current theme's value of a CSS variable.
 * @param {string} name
 */
export function themeColor(name) {
  return getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();
}

const CIRCLE = 'M12 3a9 9 0 1 0 0 18a9 9 0 0 0 0-18';
const ICONS = {
  overview: 'M4 4h7v9H4zM15 4h5v5h-5zM15 13h5v7h-5zM4 17h7v3H4z',
  nodes: 'M4 4h16v6H4zM4 14h16v6H4zM8 7h.01M8 17h.01',
  metrics: 'M3 12h4l3-8l4 16l3-8h4',
  heat: 'M4 4h16v16H4zM4 9.3h16M4 14.7h16M9.3 4v16M14.7 4v16',
  statements: 'M5 7l5 5l-5 5M13 17h6',
  traces: 'M4 6h16M7 12h7M12 18h6',
  sessions: 'M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3',
  objectives: `${CIRCLE}M12 7.5a4.5 4.5 0 1 0 0 9a4.5 4.5 0 0 0 0-9M12 12h.01`,
  jobs: `${CIRCLE}M12 7v5l3 2`,
  backups: 'M3 5h18v4H3zM5 9v10h14V9M10 13h4',
  imports: 'M12 3v12M7 10l5 5l5-5M4 16v4h16v-4',
  events: 'M9 6h11M9 12h11M9 18h11M4.5 6h.01M4.5 12h.01M4.5 18h.01',
  history: 'M3.5 12a8.5 8.5 0 1 0 3-6.5L3.5 8M3.5 3.5V8H8M12 8v4l3 2',
  ok: `${CIRCLE}M8 12.5l3 3l5-6`,
  warning: 'M12 4L2.5 20h19zM12 10v4M12 17h.01',
  critical: `${CIRCLE}M12 7.5v5M12 16h.01`,
  theme: 'M20 14.5A8 8 0 1 1 9.5 4a6.5 6.5 0 0 0 10.5 10.5',
};

/** @typedef {keyof typeof ICONS} IconName */

/** @param {IconName} name */
export function icon(name) {
  const namespace = 'http://www.w3.org/2000/svg';
  const svg = document.createElementNS(namespace, 'svg');
  svg.append(withAttributes(document.createElementNS(namespace, 'path'), { d: ICONS[name] }));
  return withAttributes(svg, { 'class': 'icon', 'viewBox': '0 0 24 24', 'aria-hidden': 'true' });
}
