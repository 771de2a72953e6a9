// Uploads to a bucket. They run one at a time, and continue while the user visits other pages.
import { h } from "preact";
import { useRef } from "preact/hooks";
import { Button, Card, Entry, IconButton, Meter } from "../components/basics.js";
import { showForm } from "../components/dialog.js";
import { Table } from "../components/table.js";
import { toast, toastError } from "../components/toasts.js";
import { ApiError, call, upload } from "../lib/api.js";
import { isLeaving, isLoggedIn, logOut } from "../lib/cluster.js";
import { plural, size } from "../lib/format.js";
import { refresh, useLocalPages } from "../lib/load.js";
import { Store, useStore } from "../lib/store.js";
import { showVersioningForm } from "./object-actions.js";

/**
 * @typedef {object} Upload
 * @property {{bucket: string, key: string, replace?: "yes"}} target
 * @property {File} file
 * @property {AbortController} cancellation
 * @property {number} fraction
 * @property {Error} [error]
 */

/** @type {Store<Upload[]>} Those that are waiting, running or failed. */
const uploads = new Store([]);
let queue = Promise.resolve();

const unfinished = () => uploads.value.filter(({ error }) => !error);
const pathOf = ({ bucket, key }) => `${bucket}/${key}`;

addEventListener("beforeunload", (leaving) => unfinished().length > 0 && leaving.preventDefault());
isLeaving.subscribe(() => isLeaving.value && uploads.value.forEach(remove));

/** Logs out, but asks first if that ends uploads. */
export function confirmLogOut() {
  const leave = async () => void logOut().catch(toastError);
  if (unfinished().length === 0) {
    leave();
    return;
  }
  showForm({
    title: "Log out?",
    text: "These uploads are not finished, and will not be stored.",
    items: unfinished().map(({ target }) => pathOf(target)),
    action: "Log out",
    submit: leave,
  });
}

/** @param {{bucket: string, folder: string}} props */
export function UploadButton({ bucket, folder }) {
  const input = useRef();
  function onChange() {
    const files = [...input.current.files];
    input.current.value = "";
    confirmAndStart(
      bucket,
      files.map((file) => ({ key: folder + file.name, file })),
    ).catch(toastError);
  }
  return [
    h("input", { type: "file", multiple: true, hidden: true, ref: input, onChange }),
    h(Button, {
      label: "Upload",
      icon: "upload",
      kind: "primary",
      onClick: () => input.current.click(),
    }),
  ];
}

export function Uploads() {
  const rows = useLocalPages({ data: useStore(uploads) }, { pageSize: 5 });
  const progress = ({ error, fraction }) =>
    error
      ? h("span", { class: "critical toned", role: "alert" }, error.message)
      : h(Meter, { fraction, label: "Uploaded", isProgress: true });
  function retry(item) {
    const { target, file } = item;
    confirmAndStart(target.bucket, [{ key: target.key, file }]).catch(toastError);
  }
  const actions = (item) => [
    item.error &&
      h(IconButton, { label: `Retry ${item.file.name}`, icon: "undo", onClick: () => retry(item) }),
    h(IconButton, {
      label: item.error ? "Dismiss" : "Cancel",
      icon: "close",
      onClick: () => remove(item),
    }),
  ];
  const columns = [
    { title: "Target", cell: ({ target }) => h(Entry, { text: pathOf(target), icon: "file" }) },
    { title: "Progress", cell: progress },
    { title: "Size", kind: "number optional", cell: ({ file }) => size(file.size) },
    { title: "Actions", kind: "actions", cell: actions },
  ];
  return rows.data.length > 0 && h(Card, { title: "Uploads" }, h(Table, { rows, columns }));
}

/**
 * @param {string} bucket
 * @param {{key: string, file: File}[]} chosen
 */
async function confirmAndStart(bucket, chosen) {
  const isQueued = (key) =>
    unfinished().some(({ target }) => pathOf(target) === pathOf({ bucket, key }));
  const existing = [];
  for (const { key, file } of chosen) {
    try {
      if (isQueued(key) || (await exists(bucket, key))) {
        existing.push({ key, file });
      } else {
        enqueue({ bucket, key }, file);
      }
    } catch (error) {
      add({ target: { bucket, key }, file, error });
    }
  }
  if (existing.length === 0) {
    return;
  }
  const names = existing.map(({ file }) => file.name);
  const isOne = names.length === 1;
  showVersioningForm(bucket, (versioning) => ({
    title: `Replace ${isOne ? names[0] : plural(names.length, "object")}?`,
    text: `${versioning === "ENABLED" ? "The bucket keeps the current content as a version." : "The current content is lost."}${
      existing.length < chosen.length ? " The new files are uploaded in any case." : ""
    }`,
    items: isOne ? undefined : names,
    confirmName: isOne ? names[0] : bucket,
    action: "Replace",
    submit: async () =>
      existing.forEach(({ key, file }) => enqueue({ bucket, key, replace: "yes" }, file)),
  }));
}

/**
 * @param {string} bucket
 * @param {string} key
 */
async function exists(bucket, key) {
  try {
    await call("Objects/Head", { bucket, key });
    return true;
  } catch (error) {
    if (error.code === "OBJECT_NOT_FOUND") {
      return false;
    }
    throw error;
  }
}

/**
 * @param {Upload["target"]} target
 * @param {File} file
 */
function enqueue(target, file) {
  const item = add({ target, file });
  queue = queue.then(() => item.cancellation.signal.aborted || run(item));
}

/**
 * Adds a row, in place of a failed one for the same object.
 * @param {Pick<Upload, "target" | "file" | "error">} fields
 * @returns {Upload}
 */
function add(fields) {
  const item = { ...fields, cancellation: new AbortController(), fraction: 0 };
  const isReplaced = ({ target, error }) => error && pathOf(target) === pathOf(item.target);
  uploads.set([...uploads.value.filter((other) => !isReplaced(other)), item]);
  return item;
}

/** @param {Upload} item */
async function run(item) {
  function update(changes) {
    Object.assign(item, changes);
    uploads.set(uploads.value);
  }
  try {
    if (!isLoggedIn()) {
      throw new ApiError("INVALID_AUTH_TOKEN", "");
    }
    await upload(
      item.target,
      item.file,
      (fraction) => update({ fraction }),
      item.cancellation.signal,
    );
    remove(item);
    toast(`Uploaded ${item.file.name}.`);
    refresh();
  } catch (failure) {
    const isTaken = failure.code === "PRECONDITION_FAILED";
    const error = isTaken ? new Error("An object of this name has appeared meanwhile.") : failure;
    update({ error });
    if (!item.cancellation.signal.aborted) {
      toast(`${pathOf(item.target)} was not uploaded. ${error.message}`, "critical");
    }
  }
}

/** @param {Upload} item */
function remove(item) {
  item.cancellation.abort();
  uploads.set(uploads.value.filter((other) => other !== item));
}
