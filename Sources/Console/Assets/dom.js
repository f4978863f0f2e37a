// Describes elements and updates the page to match. Strings only ever become text nodes or attribute values.

const SVG = "http://www.w3.org/2000/svg";
// Control characters are invisible, and direction marks can make one name look like another.
const HIDDEN = /[\0-\x08\x0b-\x1f\x7f-\x9f\u061c\u200b\u200e\u200f\u2028-\u202e\u2060\u2066-\u2069\ufeff]/g;

// A class, so that no JSON from a server can pass for the description of an element.
class Description {
  constructor(tag, attributes, children) {
    Object.assign(this, { tag, attributes, children });
  }
}

const described = new WeakMap();

export function visible(text) {
  return String(text).replace(HIDDEN, (character) => `\\u{${character.codePointAt(0).toString(16)}}`);
}

/** Describes an element. The attribute `key` identifies it among its siblings, and `on…` attributes are handlers. */
export function h(tag, attributes, ...children) {
  return new Description(tag, attributes, children);
}

/** Updates elements in place, so that focus, selection and scroll positions survive a refresh. */
export function render(parent, children) {
  const focused = document.activeElement;
  patchChildren(parent, children);
  if (focused !== document.activeElement && focused?.isConnected) focused.focus({ preventScroll: true });
}

function identity(item) {
  return item instanceof Description ? `${item.tag} ${item.attributes.key ?? ""}` : "#text";
}

function patchChildren(parent, children) {
  const wanted = [children].flat(Infinity).filter((child) => child != null && child !== false && child !== "");
  const unused = [...parent.childNodes];
  const nodes = wanted.map((child) => {
    const index = unused.findIndex((node) => identity(described.get(node)) === identity(child));
    return patch(index < 0 ? create(parent, child) : unused.splice(index, 1)[0], child);
  });
  for (const node of unused) node.remove();
  nodes.forEach((node, index) => {
    if (parent.childNodes[index] !== node) parent.insertBefore(node, parent.childNodes[index] ?? null);
  });
}

function create(parent, child) {
  if (!(child instanceof Description)) return document.createTextNode("");
  return document.createElementNS(child.tag === "svg" ? SVG : parent.namespaceURI, child.tag);
}

function patch(node, child) {
  if (!(child instanceof Description)) {
    const text = visible(child);
    if (node.data !== text) node.data = text;
    return node;
  }
  const before = described.get(node)?.attributes ?? {};
  for (const name of Object.keys({ ...before, ...child.attributes })) {
    const value = child.attributes[name];
    if (name === "key" || value === before[name]) continue;
    if (name.startsWith("on") || name === "checked" || name === "value") node[name] = value ?? null;
    else if (value == null || value === false) node.removeAttribute(name);
    else node.setAttribute(name, value === true ? "" : visible(value));
  }
  described.set(node, child);
  patchChildren(node, child.children);
  return node;
}
