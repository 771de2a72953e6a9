// Short notices of what an action did. A failure stays until the user closes it.
import { h } from "preact";
import { visible } from "../lib/bytes.js";
import { Store, useStore } from "../lib/store.js";
import { IconButton } from "./basics.js";
import { Icon } from "./icon.js";

const VISIBLE_MILLIS = 5_000;
const MAX_TOASTS = 3;

/** @type {Store<{text: string, tone: "ok" | "critical"}[]>} */
const toasts = new Store([]);

/**
 * @param {string} text
 * @param {"ok" | "critical"} [tone]
 */
export function toast(text, tone = "ok") {
  const added = { text: visible(text), tone };
  const all = [...toasts.value, added];
  const oldest = all.length > MAX_TOASTS && (all.find((each) => each.tone === "ok") ?? all[0]);
  toasts.set(all.filter((each) => each !== oldest));
  if (tone === "ok") {
    setTimeout(() => remove(added), VISIBLE_MILLIS);
  }
}

const remove = (shown) => toasts.set(toasts.value.filter((other) => other !== shown));

/** @param {Error} error */
export const toastError = (error) => toast(error.message, "critical");

export function Toasts() {
  return h(
    "div",
    { class: "toasts", role: "status" },
    useStore(toasts).map((shown) =>
      h(
        "p",
        { class: shown.tone },
        h(Icon, { icon: shown.tone }),
        shown.text,
        shown.tone === "critical" &&
          h(IconButton, {
            label: "Close the message",
            icon: "close",
            onClick: () => remove(shown),
          }),
      ),
    ),
  );
}
