// Builds elements. Nothing here parses HTML, so a value can't become markup.

const SVG = 'http://www.w3.org/2000/svg';
const LINK = /^(#|https?:\/\/|console\/)/;

/**
 * Writes out the signs that would turn the text after them around.
 * @param {string} text
 */
const visible = (text) =>
  text.replace(/[\u202a-\u202e\u2066-\u2069]/g, (sign) => `\\u${sign.charCodeAt(0).toString(16)}`);

/**
 * Returns an element for a name like `p.dim`, with attributes and children.
 * @template {string} Name
 * @param {Name} name @param {Props | Child} [first] @param {Child[]} rest
 */
export function h(name, first, ...rest) {
  const [tag, ...classes] = name.split('.');
  const element = document.createElement(tag || 'div');
  if (classes.length) element.className = classes.join(' ');
  const hasProps = first?.constructor === Object;
  for (const [key, value] of hasProps ? Object.entries(first) : []) {
    if (value === undefined || value === null || value === false) continue;
    if (key.startsWith('on')) element.addEventListener(key.slice(2), value);
    else if (key !== 'href' || LINK.test(value)) element.setAttribute(key, value === true ? '' : value);
  }
  add(element, [!hasProps && /** @type {Child} */ (first), rest]);
  return /** @type {Built<Name>} */ (element);
}

/** @param {Element} parent @param {Child} child */
export function add(parent, child) {
  if (Array.isArray(child)) for (const inner of child) add(parent, inner);
  else if (child) parent.append(typeof child === 'string' ? visible(child) : child);
}

/** @param {Element} parent @param {Child[]} children */
export function fill(parent, ...children) {
  parent.replaceChildren();
  add(parent, children);
}

/** @type {(selector: string, within?: ParentNode) => HTMLElement[]} */
export const all = (selector, within = document) => Array.from(within.querySelectorAll(selector));

/**
 * The text that `renew` has last put into a box, without its times.
 * @type {WeakMap<Element, string>}
 */
const facts = new WeakMap();

/**
 * Replaces content that has changed, and keeps the focus and what is unfolded. If only its times have
 * moved, content that the reader has extended or selected stays.
 * @param {HTMLElement} box @param {Child} content
 */
export function renew(box, content) {
  const next = h('div', content);
  const fact = all('time', next).reduce((text, time) => text.replace(time.textContent, ''), next.textContent);
  const isSelected = !getSelection().isCollapsed && box.contains(getSelection().anchorNode);
  const stays = fact === facts.get(box) && (isSelected || box.querySelector('[data-extended]'));
  facts.set(box, fact);
  if (stays || next.textContent === box.textContent) return;
  const open = all('details[open] > summary', box).map((summary) => summary.textContent);
  const focused = box.contains(document.activeElement) && document.activeElement;
  // Many rows of a table can have the same link, so the position among them counts.
  const twins = () => (focused ? all(focused.tagName, box).filter((same) => same.isEqualNode(focused)) : []);
  const position = twins().indexOf(/** @type {HTMLElement} */ (focused));
  box.replaceChildren(...next.childNodes);
  for (const summary of all('summary', box))
    if (open.includes(summary.textContent)) summary.closest('details').open = true;
  (twins()[position] ?? twins().at(-1))?.focus({ preventScroll: true });
}

/** @param {string} name @param {string} [label] */
export function icon(name, label) {
  const svg = document.createElementNS(SVG, 'svg');
  svg.setAttribute('class', 'icon');
  if (label) {
    svg.setAttribute('role', 'img');
    svg.setAttribute('aria-label', label);
  } else svg.setAttribute('aria-hidden', 'true');
  const use = document.createElementNS(SVG, 'use');
  use.setAttribute('href', `icons.svg#${name}`);
  svg.append(use);
  return svg;
}

/** @param {Error} error */
export const problem = (error) => h('p.red', { role: 'alert' }, error.message);

/**
 * Returns a button that gives way to what it loads.
 * @param {string} text @param {() => Promise<Child>} load @param {string} [wrapper] the element around it
 */
export function more(text, load, wrapper = 'div') {
  const button = h('button.more', { type: 'button' }, text);
  const box = h(wrapper, button);
  button.onclick = async () => {
    box.parentElement.dataset.extended = '';
    try {
      const loaded = h('div', await load());
      const [first] = all('a, summary', loaded);
      box.replaceWith(...loaded.childNodes);
      first?.focus();
    } catch (error) {
      fill(box, button, problem(error));
    }
  };
  return box;
}

/**
 * Shows the result for the newest text of a field. One request is under way at a time.
 * @param {HTMLInputElement} input @param {(text: string) => Promise<void>} find @param {HTMLElement} errors
 */
export function asYouType(input, find, errors) {
  let isBusy = false;
  input.oninput = async () => {
    if (isBusy) return;
    isBusy = true;
    for (let text; text !== input.value; ) {
      text = input.value;
      await find(text.trim()).catch((error) => fill(errors, problem(error)));
    }
    isBusy = false;
  };
}

/**
 * Returns a button that copies; none where the browser forbids that.
 * @param {string} text @param {string} label
 */
export function copyButton(text, label) {
  const button = h('button.plain', { type: 'button', title: label, 'aria-label': label }, icon('copy'));
  button.onclick = async () => {
    await navigator.clipboard.writeText(text);
    fill(button, icon('check'));
    button.setAttribute('aria-label', 'Copied');
    setTimeout(() => {
      fill(button, icon('copy'));
      button.setAttribute('aria-label', label);
    }, 1500);
  };
  return navigator.clipboard && button;
}

/**
 * The tag of a command to copy. Each value, and each item of a list, is one word for the shell.
 * @param {TemplateStringsArray} raw @param {(string | string[])[]} values
 */
export function command(raw, ...values) {
  /** @param {string} word */
  const quoted = (word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
  const text = String.raw(raw, ...values.map((value) => [value].flat().map(quoted).join(' ')));
  return h('.command', h('code', text), copyButton(text, 'Copy the command'));
}
