import { h } from "preact";
import { useId, useRef, useState } from "preact/hooks";
import { visible } from "../lib/bytes.js";
import { Button } from "./basics.js";

/**
 * Further properties go to the input element.
 * @typedef {object} FieldProps
 * @property {string} name the key of its value when the form is submitted
 * @property {import("preact").ComponentChildren} label
 * @property {"text" | "password" | "date" | "checkbox" | "textarea" | "select"} [type]
 * @property {string} [value] at first
 * @property {[string, string][]} [options] of a select: value and label
 * @property {string} [hint]
 * @property {boolean} [required]
 */

/** @param {FieldProps} props */
export function Field({ label, type = "text", value, options, hint, ...rest }) {
  const id = useId();
  const common = { id, "aria-describedby": hint && `${id}-hint`, ...rest };
  const text = {
    defaultValue: value,
    autocomplete: "off",
    autocapitalize: "off",
    spellcheck: false,
  };
  const option = ([key, title]) =>
    h("option", { value: key, defaultSelected: key === value }, title);
  const inputs = {
    select: () => h("select", common, options.map(option)),
    textarea: () => h("textarea", { rows: 10, ...text, ...common }),
    checkbox: () => h("input", { type, ...common }),
  };
  return h(
    "div",
    { class: `field ${type}` },
    h("label", { for: id }, label),
    inputs[type]?.() ?? h("input", { type, ...text, ...common }),
    hint && h("small", { id: `${id}-hint` }, hint),
  );
}

/** @typedef {{legend: string, hint?: string, fields: FieldProps[]}} GroupProps */

/**
 * Short fields side by side.
 * @param {GroupProps} props
 */
export function FieldGroup({ legend, hint, fields }) {
  return h(
    "fieldset",
    null,
    h("legend", null, legend),
    h(
      "div",
      { class: fields.every(({ label }) => label.length < 8) ? "narrow" : undefined },
      fields.map((field) => h(Field, field)),
    ),
    hint && h("small", null, hint),
  );
}

/**
 * A value to copy.
 * @param {{label: string, value: string}} props
 */
export function CopyField({ label, value }) {
  const input = useRef();
  const [isCopied, setCopied] = useState(false);
  function copy() {
    // navigator.clipboard does not exist on pages without TLS.
    input.current.select();
    setCopied(document.execCommand("copy"));
  }
  return h(
    "div",
    { class: "field copy" },
    h("label", null, label, h("input", { ref: input, readOnly: true, value })),
    h(Button, { label: isCopied ? "Copied" : "Copy", icon: "copy", onClick: copy }),
  );
}

/**
 * The submit handler and state of a form.
 * @param {(values: Record<string, string>) => Promise<void>} submit
 */
export function useSubmit(submit) {
  const [state, setState] = useState({ isBusy: false, error: undefined });
  /** @param {SubmitEvent} submitted */
  async function onSubmit(submitted) {
    submitted.preventDefault();
    if (state.isBusy) {
      return;
    }
    const values = Object.fromEntries(new FormData(submitted.currentTarget));
    setState({ isBusy: true });
    try {
      await submit(values);
      setState({ isBusy: false });
    } catch (error) {
      setState({ isBusy: false, error });
    }
  }
  const alert =
    state.error &&
    h("p", { class: "notice critical", role: "alert" }, visible(state.error.message));
  return { onSubmit, isBusy: state.isBusy, alert };
}

/**
 * A shell command, or other lines, to copy.
 * @param {{text: string, label?: string}} props
 */
export function Command({ text, label = "Command" }) {
  const area = useRef();
  const [isCopied, setCopied] = useState(false);
  function copy() {
    // navigator.clipboard does not exist on pages without TLS.
    area.current.select();
    setCopied(document.execCommand("copy"));
  }
  return h(
    "div",
    { class: "field copy command" },
    h("label", null, label, h("textarea", { ref: area, rows: 5, readOnly: true, value: text })),
    h(Button, { label: isCopied ? "Copied" : "Copy", icon: "copy", onClick: copy }),
  );
}
