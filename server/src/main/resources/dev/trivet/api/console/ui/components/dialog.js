// Modal dialogs, one at a time. The browser traps the focus and closes them on Escape.
import { h } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { visible } from "../lib/bytes.js";
import { isLoggedIn } from "../lib/cluster.js";
import { refresh } from "../lib/load.js";
import { route } from "../lib/router.js";
import { Store, useStore } from "../lib/store.js";
import { Button } from "./basics.js";
import { Field, FieldGroup, useSubmit } from "./field.js";
import { toast } from "./toasts.js";

/** @type {Store<{id: number, title: string, content: import("preact").VNode} | null>} */
const current = new Store(null);
let lastId = 0;
/** @type {(() => Promise<void>) | undefined} */
let requireSameSubject;

export function closeDialog() {
  document.querySelector("dialog")?.close(); // Returns the focus to where it was.
  current.set(null);
}

route.subscribe(closeDialog);

export const isDialogOpen = () => current.value !== null;

/** @param {{isHidden: boolean}} props a hidden dialog keeps its text until its user is back */
export function DialogHost({ isHidden }) {
  const dialog = useStore(current);
  return dialog && h(Dialog, { key: dialog.id, isHidden, ...dialog });
}

function Dialog({ id, title, content, isHidden }) {
  const element = useRef();
  useLayoutEffect(
    () => (isHidden ? element.current.close() : element.current.showModal()),
    [isHidden],
  );
  const onClose = ({ target }) =>
    isLoggedIn() && !target.open && current.value?.id === id && current.set(null);
  return h(
    "dialog",
    { ref: element, onClose, "aria-labelledby": "dialog-title" },
    h("h2", { id: "dialog-title" }, visible(title)),
    content,
  );
}

/**
 * @param {string} title
 * @param {import("preact").ComponentChildren} content
 */
function show(title, content) {
  closeDialog();
  current.set({ id: ++lastId, title, content });
}

/**
 * Shows a result that stays until the user closes it.
 * @param {string} title
 * @param {...import("preact").ComponentChildren} content
 */
export function showResult(title, ...content) {
  const done = h(Button, { label: "Done", kind: "primary", onClick: closeDialog });
  show(title, h("div", { class: "stack" }, ...content, h("footer", null, done)));
}

/**
 * For an action with many steps.
 * @typedef {object} Task
 * @property {() => boolean} isCancelled whether the user has closed the dialog
 * @property {(text: string) => void} showProgress
 */

/**
 * @typedef {object} FormSpec
 * @property {string} title
 * @property {string} action the label of the submit button
 * @property {string} [text]
 * @property {string[]} [items] exactly what the action applies to
 * @property {(import("./field.js").FieldProps | import("./field.js").GroupProps | false)[]} [fields]
 * @property {string} [confirmName] makes the action destructive: the user must type this name
 * @property {(values: Record<string, string>) => string | undefined} [warn] returns a warning about
 *     values that are valid but probably a mistake. The user must then submit them again.
 * @property {(values: Record<string, string>, task: Task) => Promise<string | void>} submit returns
 *     a notice of what it did. If it throws, the form stays open and shows the error.
 */

/**
 * Asks for the inputs of an action, runs it and reloads the page's data.
 * @param {FormSpec} spec
 */
export function showForm(spec) {
  const requireSame = requireSameSubject;
  const submit = async (values, task) => {
    await requireSame?.();
    return spec.submit(values, task);
  };
  show(spec.title, h(Form, { ...spec, submit }));
}

/**
 * Makes each form of this page fail if another volume or bucket has taken the name of the one that
 * was shown when it was opened.
 * @param {string | undefined} id of what is shown; undefined while it loads
 * @param {() => Promise<void>} requireSame
 */
export function useSubject(id, requireSame) {
  useLayoutEffect(() => {
    requireSameSubject = id === undefined ? undefined : requireSame;
    return () => (requireSameSubject = undefined);
  }, [id]);
}

/** @param {FormSpec} props */
function Form({ title, text, items, fields = [], action, confirmName, warn, submit }) {
  const [warning, setWarning] = useState();
  const [progress, showProgress] = useState();
  const [typed, setTyped] = useState("");
  const expected = confirmName === undefined ? undefined : visible(confirmName);
  const isConfirmed = expected === undefined || typed.trim() === expected.trim();
  const { onSubmit, isBusy, alert } = useSubmit(async (values) => {
    const caution = warn?.(values);
    if (caution && caution !== warning) {
      return setWarning(caution);
    }
    const dialog = current.value;
    const isCancelled = () => current.value !== dialog;
    const notice = await submit(values, { isCancelled, showProgress })
      .catch((error) => {
        const doubt = error.code === "OFFLINE" ? " The change may still have been applied." : "";
        if (isCancelled()) {
          toast(`${title.replace(/\?$/, "")}: ${error.message}${doubt}`, "critical");
        }
        setWarning(undefined);
        throw new Error(error.message + doubt);
      })
      .finally(refresh);
    if (!isCancelled()) {
      closeDialog();
    }
    if (notice) {
      toast(notice);
    }
  });
  return h(
    "form",
    { class: "stack", onSubmit, onInput: () => setWarning(undefined), "aria-busy": isBusy },
    text && h("p", { class: "muted" }, visible(text)),
    items &&
      h(
        "ul",
        { class: "items", tabIndex: 0 },
        items.map((item) => h("li", null, visible(item))),
      ),
    fields.filter(Boolean).map((field) => h(field.legend ? FieldGroup : Field, field)),
    expected !== undefined &&
      h(Field, {
        name: "confirmation",
        label: ["Type ", h("code", null, expected), " to confirm"],
        onInput: ({ target }) => setTyped(target.value),
      }),
    warning && h("p", { class: "notice warning", role: "alert" }, visible(warning)),
    isBusy && progress && h("p", { class: "muted", role: "status" }, progress),
    alert,
    h(
      "footer",
      null,
      // A request that has been sent cannot be taken back.
      h(Button, { label: isBusy ? (progress ? "Stop" : "Close") : "Cancel", onClick: closeDialog }),
      h(Button, {
        label: warning ? `${action} anyway` : action,
        type: "submit",
        kind: expected === undefined ? "primary" : "danger",
        disabled: !isConfirmed,
        "aria-disabled": isBusy,
      }),
    ),
  );
}
