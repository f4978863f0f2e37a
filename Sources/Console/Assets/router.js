// Pages are addressed as #/page?name=value, so that any name fits into a link.

export function query(parameters) {
  const pairs = Object.entries(parameters).filter(([, value]) => value != null && value !== "");
  return pairs.map(([name, value], index) => `${index ? "&" : "?"}${name}=${encodeURIComponent(value)}`).join("");
}

export const href = (page, parameters = {}) => `#/${page}${query(parameters)}`;

export function route() {
  const [, page, search] = location.hash.match(/^#?\/?([^?]*)(.*)$/);
  return { page, parameters: Object.fromEntries(new URLSearchParams(search)) };
}

/** The address of a page in another region's console. The URL comes from a cluster record, so it is checked. */
export function remoteHref(adminUrl, page, parameters) {
  try {
    const url = new URL(adminUrl.split(",")[0]);
    return /^https?:$/.test(url.protocol) ? `${url.origin}${url.pathname.replace(/\/$/, "")}/console/${href(page, parameters)}` : null;
  } catch {
    return null;
  }
}
