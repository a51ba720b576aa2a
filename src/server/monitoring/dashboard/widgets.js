// Builds elements. Strings only ever become text nodes and attribute values, so no data is parsed as HTML.
import {HISTORY_SAMPLES} from './model.js';

/** @typedef {Node | string | false | null | undefined} Child */

/** @param {string} tag The tag name, followed by `.class` for each class. @param {Child[]} children */
export function element(tag, ...children) {
  const [name, ...classes] = tag.split('.');
  const made = document.createElement(name);
  if (classes.length > 0) made.className = classes.join(' ');
  made.append(...children.filter(child => child !== false && child !== null && child !== undefined));
  return made;
}

/** @param {string} tag @param {Record<string, string | number>} attributes @param {(Node | string)[]} children */
export function svg(tag, attributes, ...children) {
  const made = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, String(value));
  made.append(...children);
  return made;
}

/** @param {number} bytes */
export function formatBytes(bytes) {
  const unit = Math.min(4, Math.floor(Math.log2(Math.max(bytes, 1)) / 10));
  const value = bytes / 1024 ** unit;
  return `${value.toFixed(unit > 0 && value < 100 ? 1 : 0)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][unit]}`;
}

const compact = new Intl.NumberFormat('en', {notation: 'compact', maximumSignificantDigits: 3});
/** @param {number} count */
export const formatCount = count => compact.format(count);

/** @param {number} seconds */
export const formatDuration = seconds => seconds < 90 ? `${Math.round(seconds)} s` : `${Math.round(seconds / 60)} min`;

/**
 * @param {number[]} history @param {string} subject @param {(value: number) => string} format
 * @param {number} [scale] The value at the top of the chart, unless the peak is higher.
 */
export function sparkline(history, subject, format, scale = 0) {
  const samples = history.slice(-HISTORY_SAMPLES);
  const peak = Math.max(0, ...samples);
  const start = HISTORY_SAMPLES - samples.length;
  const line = samples.map((value, index) => `${start + index},${(19 - 17 * value / (Math.max(peak, scale) || 1)).toFixed(1)}`).join(' L');
  const label = `${subject} in the last five minutes. Peak: ${format(peak)}`;
  const paths = samples.length < 2 ? []
    : [svg('path', {class: 'area', d: `M${start},20 L${line} L${HISTORY_SAMPLES - 1},20 Z`}), svg('path', {class: 'line', d: `M${line}`})];
  return svg('svg', {class: 'spark', viewBox: `0 0 ${HISTORY_SAMPLES - 1} 20`, preserveAspectRatio: 'none', role: 'img'},
    svg('title', {}, label), ...paths);
}

/** Only memory at its limit looks full. Without a limit, the peak is at half the height. @param {number[]} history @param {number} limit */
export const memoryChart = (history, limit) => sparkline(history, 'Memory', formatBytes, limit || 2 * Math.max(0, ...history));

/** @param {string} colour */
export const swatch = colour =>
  svg('svg', {class: 'swatch', viewBox: '0 0 10 10', 'aria-hidden': 'true'}, svg('rect', {width: 10, height: 10, rx: 3, fill: colour}));

/** The bar is indeterminate unless `total` is positive. @param {string} label @param {number} done @param {number} total */
export function progress(label, done, total) {
  const bar = document.createElement('progress');
  bar.setAttribute('aria-label', label);
  if (total > 0 && done >= 0) Object.assign(bar, {max: total, value: done});
  return bar;
}

/**
 * Makes `parent` have these children, and keeps the nodes that have not changed. This preserves a text selection,
 * so that a fix can be copied while the page updates.
 * @param {Node} parent @param {Node[]} children
 */
export function patch(parent, children) {
  children.forEach((wanted, index) => {
    const present = parent.childNodes[index];
    if (!present) parent.appendChild(wanted);
    else if (present.isEqualNode(wanted)) return;
    else if (present instanceof Element && present.cloneNode().isEqualNode(wanted.cloneNode())) patch(present, [...wanted.childNodes]);
    else present.replaceWith(wanted);
  });
  while (parent.childNodes.length > children.length) parent.lastChild?.remove();
}
