// Routes live in the URL's fragment, as #/page?name=value.
import { Store } from "./store.js";

/** @typedef {Record<string, string | undefined>} Params */

/** @returns {{page: string, params: Params}} */
function parse() {
  const [, page, query] = /^#?\/?([^?]*)\??(.*)$/s.exec(location.hash);
  return { page, params: Object.fromEntries(new URLSearchParams(query)) };
}

/** Changes when the tab's user leaves. Each entry of its history has the value of its time. */
const VISIT = "trivet-visit";
const visit = sessionStorage.getItem(VISIT) ?? "0";

/** The address of an entry that a former user has made is replaced, because it has names. */
function enter() {
  const isFormer = history.state !== null && history.state !== visit;
  history.replaceState(visit, "", isFormer ? location.pathname : location.href);
  return parse();
}

export const route = new Store(enter());

addEventListener("hashchange", () => route.set(enter()));

/** Call it before the page is loaded again for another user. */
export function forgetHistory() {
  sessionStorage.setItem(VISIT, String(Number(visit) + 1));
  history.replaceState(null, "", location.pathname);
}

/**
 * The address of a page. Empty parameters are left out.
 * @param {string} page
 * @param {Params} [params]
 */
export function href(page, params = {}) {
  const query = String(new URLSearchParams(Object.entries(params).filter(([, value]) => value)));
  return `#/${page}${query && "?"}${query}`;
}

/**
 * @param {string} page
 * @param {Params} [params]
 */
export function navigate(page, params) {
  location.hash = href(page, params);
}

/**
 * Changes parameters of the current page without adding to the browser's history.
 * @param {Params} changes
 */
export function replaceParams(changes) {
  const { page, params } = route.value;
  location.replace(href(page, { ...params, ...changes }));
}
