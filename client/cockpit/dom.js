// Builds elements and updates the page.  A string always becomes a text node,
// so no name or message is ever parsed as HTML.

const SVG = new Set(['svg', 'path', 'rect', 'circle']);

/**
 * @param {string} selector a tag with its classes, such as "p.note"
 * @param {Record<string, string | number | boolean>} attributes
 * @param {...Child} children
 */
export function h(selector, attributes = {}, ...children) {
  const [tag, ...classes] = selector.split('.');
  const element = SVG.has(tag)
    ? document.createElementNS('http://www.w3.org/2000/svg', tag)
    : document.createElement(tag);

  if (classes.length)
    element.setAttribute('class', classes.join(' '));
  for (const [name, value] of Object.entries(attributes))
    if (value !== false)
      element.setAttribute(name, value === true ? '' : String(value));
  for (const child of children)
    if (child)
      element.append(child);
  return element;
}

/**
 * @param {Element} shown
 * @param {Element} wanted
 */
function updateAttributes(shown, wanted) {
  for (const name of shown.getAttributeNames())
    if (!wanted.hasAttribute(name))
      shown.removeAttribute(name);
  for (const {name, value} of wanted.attributes)
    if (shown.getAttribute(name) !== value)
      shown.setAttribute(name, value);
}

/**
 * Give PARENT these children, but change only what differs, so that the focus
 * and the selected text survive.  A child with an id keeps its element.
 * @param {Element} parent
 * @param {...Child} children
 */
export function update(parent, ...children) {
  const wanted = [...h('div', {}, ...children).childNodes];
  /** @param {Node} node */
  const key = node => node.nodeName + (node instanceof Element ? node.id : '');
  const keys = new Set(wanted.map(key));

  for (const node of [...parent.childNodes])
    if (!keys.has(key(node)))
      node.remove();
  wanted.forEach((node, i) => {
    const shown = parent.childNodes[i];

    if (!shown || key(shown) !== key(node)) {
      parent.insertBefore(node, shown || null);
    } else if (shown instanceof Element && node instanceof Element) {
      updateAttributes(shown, node);
      update(shown, ...node.childNodes);
    } else if (shown.nodeValue !== node.nodeValue) {
      shown.nodeValue = node.nodeValue;
    }
  });
  for (const node of [...parent.childNodes].slice(wanted.length))
    node.remove();
}

/**
 * Call HANDLER for a click on an element with this data-action.
 * @param {string} action
 * @param {() => void} handler
 */
export function onClick(action, handler) {
  document.addEventListener('click', event => {
    if (event.target instanceof Element &&
        event.target.closest(`[data-action="${action}"]`)) {
      event.preventDefault();
      handler();
    }
  });
}
