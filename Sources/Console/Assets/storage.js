/** A value in `localStorage` or `sessionStorage`. If the browser forbids storage, it lasts until the page is reloaded. */
export function stored(area, key) {
  const attempt = (use) => {
    try {
      return use(window[area]);
    } catch {
      return null;
    }
  };
  let value = attempt((storage) => storage.getItem(key));
  return {
    get: () => value,
    set(next) {
      value = next;
      attempt((storage) => (next == null ? storage.removeItem(key) : storage.setItem(key, next)));
    },
  };
}
