// Hooks that load data.
import { useEffect, useMemo, useState } from "preact/hooks";
import { Store, useStore } from "./store.js";

export const PAGE_SIZE = 50;

const POLL_MILLIS = 5_000;

const generation = new Store(0);

/** Reloads everything that is shown. Call it after a change. */
export function refresh() {
  generation.set(generation.value + 1);
}

/**
 * While it is loading, both fields are absent.
 * @template T
 * @typedef {{data?: T, error?: Error}} Loaded
 */

/**
 * Loads data when the inputs change, and after refresh(). Old data stays during a refresh.
 * @template T
 * @param {() => Promise<T>} load
 * @param {unknown[]} inputs
 * @param {number} [everyMillis] also reloads this often, while the tab is visible; 0 for never
 * @returns {Loaded<T>}
 */
export function useLoad(load, inputs, everyMillis = POLL_MILLIS) {
  const identity = useMemo(() => ({}), inputs);
  const [result, setResult] = useState({});
  useEffect(() => {
    let isCurrent = true;
    let timer;
    const schedule = () => setTimeout(() => (document.hidden ? repeat() : run()), everyMillis);
    const repeat = () => (timer = everyMillis && schedule());
    async function run() {
      const outcome = await load().then(
        (data) => ({ data }),
        (error) => ({ error }),
      );
      if (isCurrent) {
        setResult({ identity, ...outcome });
        repeat();
      }
    }
    run();
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [identity, everyMillis, useStore(generation)]);
  return result.identity === identity ? result : {};
}

/**
 * One page of a list. previous and next are absent where there is no such page.
 * @template T
 * @typedef {Loaded<T[]> & {number?: number, previous?: () => void, next?: () => void}} Paged
 */

/**
 * Pages through a list on the server, with only one page in memory.
 * @template T
 * @param {(cursor?: any) => Promise<{rows: T[], next?: any}>} loadPage
 * @param {unknown[]} inputs a change returns to the first page
 * @returns {Paged<T>}
 */
export function usePages(loadPage, inputs) {
  const identity = useMemo(() => ({}), inputs);
  const [position, setPosition] = useState({});
  const cursors = position.identity === identity ? position.cursors : [];
  const { data, error } = useLoad(() => loadPage(cursors.at(-1)), [identity, cursors.at(-1)]);
  const moveTo = (others) => () => setPosition({ identity, cursors: others });
  // The last rows of a list may have been deleted.
  const isBeyondEnd = cursors.length > 0 && data?.rows?.length === 0 && !data.next;
  useEffect(() => void (isBeyondEnd && moveTo(cursors.slice(0, -1))()), [isBeyondEnd, data]);
  return {
    data: isBeyondEnd ? undefined : data?.rows,
    error,
    number: cursors.length + 1,
    previous: cursors.length > 0 ? moveTo(cursors.slice(0, -1)) : undefined,
    next: data?.next ? moveTo([...cursors, data.next]) : undefined,
  };
}

/**
 * Filters and pages a list that the API returns at once.
 * @template T
 * @param {Loaded<T[]> & {order?: string}} loaded a change of the order returns to the first page
 * @param {object} [options]
 * @param {string} [options.filter] keeps the rows whose text contains it, in any case
 * @param {(row: T) => string} [options.textOf] by default the row's name
 * @param {number} [options.pageSize]
 * @param {unknown[]} [options.scope] a change returns to the first page, as one of the filter does
 * @returns {Paged<T>}
 */
export function useLocalPages({ data, error, order }, options = {}) {
  const { filter = "", textOf = (row) => row.name ?? "", pageSize = PAGE_SIZE } = options;
  const identity = useMemo(() => ({}), [filter, order, ...(options.scope ?? [])]);
  const [position, setPosition] = useState({});
  const wanted = filter.trim().toLowerCase();
  const rows = data?.filter((row) => textOf(row).toLowerCase().includes(wanted));
  const last = Math.max(0, Math.ceil((rows?.length ?? 0) / pageSize) - 1);
  const page = position.identity === identity ? Math.min(position.page, last) : 0;
  return {
    data: rows?.slice(page * pageSize, (page + 1) * pageSize),
    error,
    number: page + 1,
    previous: page > 0 ? () => setPosition({ identity, page: page - 1 }) : undefined,
    next: page < last ? () => setPosition({ identity, page: page + 1 }) : undefined,
  };
}
