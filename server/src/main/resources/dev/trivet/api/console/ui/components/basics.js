// Small building blocks of the pages.
import { h } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { visible } from "../lib/bytes.js";
import { relativeTime } from "../lib/format.js";
import { Icon } from "./icon.js";

/** @typedef {import("preact").ComponentChildren} Children */
/** @typedef {import("./icon.js").IconName} IconName */
/** @typedef {"ok" | "warning" | "critical" | "accent" | "neutral"} Tone */

const TYPING_PAUSE_MILLIS = 200;
const SHORT_NAME_CHARS = 16;
const TINY_NAME_CHARS = 8;

/**
 * A button, or a link that looks like one if it has an href. Other props go to the element.
 * @param {{label: string, icon?: IconName, kind?: "primary" | "danger" | "row", href?: string}} props
 */
export function Button({ label, icon, kind = "", ...rest }) {
  return h(
    rest.href ? "a" : "button",
    { class: `button ${kind}`, type: rest.href ? undefined : "button", ...rest },
    icon && h(Icon, { icon }),
    label,
  );
}

/**
 * The same with only an icon. Screen readers and the tooltip get the label.
 * @param {{label: string, icon: IconName, href?: string}} props
 */
export function IconButton({ label, icon, ...rest }) {
  const text = visible(label);
  return h(Button, { icon, kind: "quiet", title: text, "aria-label": text, ...rest });
}

/**
 * A name that a user chose.
 * @param {{text: string}} props
 */
export function Name({ text }) {
  const shown = visible(text);
  const length =
    shown.length <= TINY_NAME_CHARS ? "tiny" : shown.length <= SHORT_NAME_CHARS ? "short" : "";
  return h("bdi", { class: `name ${length}` }, shown);
}

/**
 * The name of a table's row: a link if it has an href.
 * @param {{text: string, icon: IconName, href?: string}} props
 */
export function Entry({ text, icon, href }) {
  return h(href ? "a" : "span", { class: "entry", href }, h(Icon, { icon }), h(Name, { text }));
}

/** @param {{tone?: Tone, children: Children}} props */
export function Badge({ tone = "neutral", children }) {
  return h("span", { class: `badge ${tone}` }, children);
}

/** @param {{children: Children}} props */
export function Muted({ children }) {
  return h("span", { class: "muted" }, children);
}

/** @param {{millis: number | string}} props */
export function Time({ millis }) {
  const date = new Date(Number(millis));
  return h(
    "time",
    { dateTime: date.toISOString(), title: date.toLocaleString() },
    relativeTime(millis),
  );
}

/**
 * A bar that shows how full something is, or with isProgress how far it has come.
 * @param {{fraction: number, label: string, isProgress?: boolean}} props
 */
export function Meter({ fraction, label, isProgress }) {
  const percent = Math.min(100, Math.round(fraction * 100));
  const fullness = percent >= 90 ? "critical" : percent >= 80 ? "warning" : "accent";
  return h(
    "div",
    {
      class: `meter ${isProgress ? "accent" : fullness}`,
      role: isProgress ? "progressbar" : "meter",
      "aria-label": label,
      "aria-valuenow": percent,
    },
    h("div", { style: { width: `${percent}%` } }),
  );
}

/**
 * A page's title, the path that leads to it, and its actions as children.
 * @param {{title: string, trail?: [string, string][], note?: Children, children?: Children}} props
 */
export function PageHeader({ title, trail = [], note, children }) {
  useEffect(() => {
    document.title = `${visible(title)} · Trivet`;
  }, [title]);
  return h(
    "header",
    { class: "page-header" },
    h(
      "div",
      null,
      trail.length > 0 &&
        h(
          "nav",
          { class: "trail", "aria-label": "Breadcrumbs" },
          trail.map(([text, href]) => h("a", { href }, h(Name, { text }))),
        ),
      h("h1", null, h(Name, { text: title })),
      note && h("p", { class: "muted" }, note),
    ),
    h("div", { class: "actions" }, children),
  );
}

/** @param {{title?: string, tools?: Children, children: Children}} props */
export function Card({ title, tools, children }) {
  return h(
    "section",
    { class: "card", "aria-label": title },
    (title || tools) && h("header", null, title && h("h2", null, title), tools),
    children,
  );
}

/**
 * Labelled values. Entries that are false are left out.
 * @param {{items: ([string, Children] | false)[], kind?: "rows" | "tiles" | "list"}} props
 */
export function Facts({ items, kind = "rows" }) {
  return h(
    "dl",
    { class: `facts ${kind}` },
    items
      .filter(Boolean)
      .map(([label, value]) => h("div", null, h("dt", null, label), h("dd", null, value))),
  );
}

/**
 * A search field that reports its text when the user pauses.
 * @param {{label: string, value?: string, onChange: (text: string) => void}} props
 */
export function Search({ label, value = "", onChange }) {
  const [text, setText] = useState(value);
  const timer = useRef();
  useEffect(() => void (timer.current || setText(value)), [value]);
  useEffect(() => () => clearTimeout(timer.current), []);
  function onInput({ target }) {
    setText(target.value);
    clearTimeout(timer.current);
    timer.current = setTimeout(() => {
      timer.current = undefined;
      onChange(target.value);
    }, TYPING_PAUSE_MILLIS);
  }
  return h(
    "label",
    { class: "search" },
    h(Icon, { icon: "search" }),
    h("input", {
      type: "search",
      placeholder: label,
      "aria-label": label,
      autocapitalize: "off",
      value: text,
      onInput,
    }),
  );
}
