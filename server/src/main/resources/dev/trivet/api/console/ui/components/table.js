import { h } from "preact";
import { useMemo, useState } from "preact/hooks";
import { visible } from "../lib/bytes.js";
import { count } from "../lib/format.js";
import { Button } from "./basics.js";
import { Icon } from "./icon.js";
import { Empty, whenLoaded } from "./states.js";

const COLLATOR = new Intl.Collator("en", { numeric: true });

/**
 * @template T
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: T) => import("preact").ComponentChildren} cell
 * @property {string} [kind] any of "number", "actions" and "optional" (hidden on a phone)
 * @property {(row: T) => string | number} [sortBy] numbers are first sorted with the largest on top
 */

/**
 * @template T
 * @typedef {object} Sort
 * @property {string} [title] of the sorted column; absent while the rows are in the API's order
 * @property {boolean} isReversed
 * @property {(title: string) => void} toggle
 * @property {(loaded: import("../lib/load.js").Loaded<T[]>) => typeof loaded} apply
 */

/**
 * The order that the user has chosen. Apply it to all rows, before they are paged.
 * @template T
 * @param {Column<T>[]} columns
 * @returns {Sort<T>}
 */
export function useSort(columns) {
  const [{ title, isReversed }, setOrder] = useState({ isReversed: false });
  const sortBy = columns.find((column) => column.title === title)?.sortBy;
  const compare = (a, b) => (typeof a === "number" ? b - a : COLLATOR.compare(a, b));
  const sorted = (rows) =>
    rows.toSorted((a, b) => compare(sortBy(a), sortBy(b)) * (isReversed ? -1 : 1));
  return {
    title,
    isReversed,
    toggle: (clicked) => setOrder({ title: clicked, isReversed: clicked === title && !isReversed }),
    apply: ({ data, error }) => ({
      data: data && sortBy ? sorted(data) : data,
      error,
      order: `${title} ${isReversed}`,
    }),
  };
}

/**
 * Gives each row a checkbox.
 * @template T
 * @typedef {object} Selectable
 * @property {(row: T) => string} nameOf
 * @property {(row: T) => string} [idOf] needed if names are not unique or rows can be replaced
 * @property {(row: T) => boolean} [allows] whether a row can be selected
 * @property {(selected: T[]) => import("preact").ComponentChildren} actions
 * @property {unknown[]} [scope] a change clears the selection
 */

/**
 * Only rows that are shown can be selected, so that an action never reaches a hidden one.
 * @template T
 * @param {T[] | undefined} rows
 * @param {Selectable<T>} [selectable]
 */
function useSelection(rows = [], { nameOf, idOf = nameOf, scope = [] } = {}) {
  const ids = useMemo(() => new Set(), scope);
  const [, rerender] = useState();
  const selected = idOf ? rows.filter((row) => ids.has(idOf(row))) : [];
  ids.clear();
  selected.forEach((row) => ids.add(idOf(row)));
  const checkbox = (label, covered) => {
    const chosen = covered.filter((row) => ids.has(idOf(row))).length;
    return h("input", {
      type: "checkbox",
      "aria-label": visible(label),
      checked: chosen === covered.length,
      indeterminate: chosen > 0 && chosen < covered.length,
      onChange({ target }) {
        covered.forEach((row) => (target.checked ? ids.add(idOf(row)) : ids.delete(idOf(row))));
        rerender({});
      },
    });
  };
  return { selected, checkbox };
}

/**
 * A table with its loading, error and empty states, and its pager.
 * @template T
 * @param {object} props
 * @param {import("../lib/load.js").Paged<T>} props.rows
 * @param {Column<T>[]} props.columns
 * @param {import("./states.js").EmptyProps} props.empty
 * @param {Sort<T>} [props.sort]
 * @param {Selectable<T>} [props.selectable]
 */
export function Table({ rows, columns, empty, sort, selectable }) {
  const allowed = rows.data?.filter((row) => selectable && (selectable.allows?.(row) ?? true));
  const { selected, checkbox } = useSelection(allowed, selectable);
  const withCheckbox = (index, content, label, covered) =>
    covered.length > 0 && index === 0
      ? h("div", { class: "selectable" }, checkbox(label(), covered), h("div", null, content))
      : content;
  function heading({ title, kind, sortBy }, index) {
    const isSorted = sortBy && sort?.title === title;
    const isDescending = isSorted && (typeof sortBy(rows.data[0]) === "number") !== sort.isReversed;
    const direction = isDescending ? "descending" : "ascending";
    const content =
      sortBy && sort
        ? h(
            "button",
            {
              type: "button",
              class: "sort",
              "aria-label": `Sort by ${title}`,
              onClick: () => sort.toggle(title),
            },
            title,
            h(Icon, { icon: isSorted ? direction : "unsorted" }),
          )
        : h("span", null, title);
    return h(
      "th",
      { class: kind, scope: "col", "aria-sort": isSorted ? direction : undefined },
      withCheckbox(index, content, () => "Select all rows of this page", allowed),
    );
  }
  const line = (row) =>
    h(
      "tr",
      { class: selected.includes(row) ? "selected" : undefined },
      columns.map(({ cell, kind }, index) =>
        h(
          "td",
          { class: kind },
          withCheckbox(
            index,
            cell(row),
            () => `Select ${selectable.nameOf(row)}`,
            allowed.filter((each) => each === row),
          ),
        ),
      ),
    );
  const table = (data) =>
    h(
      "table",
      null,
      h("thead", null, h("tr", null, columns.map(heading))),
      h("tbody", null, data.map(line)),
    );
  return [
    whenLoaded(rows, (data) => (data.length > 0 ? table(data) : h(Empty, empty))),
    selected.length > 0 &&
      h(
        "div",
        { key: "selection", class: "selection", role: "group", "aria-label": "Selected rows" },
        h("strong", { "aria-live": "polite" }, `${count(selected.length)} selected`),
        selectable.actions(selected),
      ),
    (rows.previous || rows.next) && h(Pager, { key: "pager", ...rows }),
  ];
}

/**
 * Uses aria-disabled, so that a button keeps the focus while its page loads.
 * @param {import("../lib/load.js").Paged<unknown>} props
 */
function Pager({ number, previous, next }) {
  return h(
    "nav",
    { class: "pager", "aria-label": "Pages" },
    h("span", { class: "muted", "aria-live": "polite" }, `Page ${number}`),
    h(Button, { label: "Previous", onClick: previous, "aria-disabled": !previous }),
    h(Button, { label: "Next", onClick: next, "aria-disabled": !next }),
  );
}

/**
 * The last column of a table, with a row's buttons.
 * @template T
 * @param {Column<T>["cell"]} cell
 * @returns {Column<T>}
 */
export function actionsColumn(cell) {
  return { title: "Actions", kind: "actions", cell };
}

/**
 * A row's button with a short text. Screen readers get the description, which names the row.
 * @param {{label: string, description: string, icon: import("./icon.js").IconName}} props
 */
export function RowButton({ description, ...rest }) {
  return h(Button, { kind: "row", "aria-label": visible(description), ...rest });
}
