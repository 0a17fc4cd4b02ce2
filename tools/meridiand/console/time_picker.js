// Chooses the time range: the last minutes or days, or two fixed times in UTC.
import { el, withAttributes } from './dom.js';
import { bounds, range } from './history.js';
import { segmented } from './widgets.js';

const PRESETS = [
  { label: '10 min', minutes: 10 }, { label: '1 h', minutes: 60 }, { label: '6 h', minutes: 360 },
  { label: '1 d', minutes: 1440 }, { label: '7 d', minutes: 10080 },
];

/** @param {string} name */
function timeInput(name) {
  return withAttributes(document.createElement('input'),
    { name, type: 'datetime-local', step: '1', required: '' });
}

/** @param {() => void} onChange */
export function timePicker(onChange) {
  const [from, to] = [timeInput('from'), timeInput('to')];
  const form = el('form.time-form', el('label', 'From', from), el('label', 'To', to), 'UTC',
    withAttributes(el('button', 'Show'), { type: 'submit' }));
  form.hidden = true;
  form.addEventListener('input', () => to.setCustomValidity(''));
  form.addEventListener('submit', event => {
    event.preventDefault();
    const [start, end] = [from, to].map(input => Date.parse(`${input.value}Z`));
    to.setCustomValidity(start >= 0 && start < end ? '' : 'The end must be after the start.');
    if (!to.reportValidity()) return;
    range.fixed = [start, end];
    onChange();
  });
  const choice = segmented([...PRESETS.map(preset => preset.label), 'Custom'], 0, index => {
    form.hidden = index < PRESETS.length;
    if (form.hidden) {
      range.minutes = PRESETS[index].minutes;
      range.fixed = null;
      onChange();
    } else {
      [from.value, to.value] = bounds().map(time => new Date(time).toISOString().slice(0, 19));
    }
  });
  return el('div.time-picker', choice, form);
}
