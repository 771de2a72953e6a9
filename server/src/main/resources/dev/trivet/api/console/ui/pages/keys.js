// The key-value store: browse by prefix, edit and watch.
import { h } from "preact";
import { useState } from "preact/hooks";
import { Badge, Button, Card, IconButton, Name, PageHeader, Search } from "../components/basics.js";
import { showForm, showResult } from "../components/dialog.js";
import { Command } from "../components/field.js";
import { Empty, NO_MATCH } from "../components/states.js";
import { actionsColumn, Table } from "../components/table.js";
import { toastError } from "../components/toasts.js";
import { call } from "../lib/api.js";
import { covers, decode, display, encode, prefixOf, prefixRange, successor } from "../lib/bytes.js";
import { count } from "../lib/format.js";
import { PAGE_SIZE, useLoad, usePages } from "../lib/load.js";
import { href, replaceParams } from "../lib/router.js";
import { Changes } from "./watch.js";

/** @typedef {import("../lib/api.js").Message} Message */

/** A text field would not return these characters unchanged. */
const NOT_EDITABLE = /[^\P{Cc}\n\t]/u;
const MAX_QUOTED_CHARS = 1_000;

/** @param {(key: string) => boolean} mayWrite */
const columnsFor = (mayWrite) => [
  {
    title: "Key",
    cell: ({ key, lease }) => [
      h(
        "button",
        {
          class: "link mono",
          type: "button",
          onClick: () => openKey(key, mayWrite(key)).catch(toastError),
        },
        h(Name, { text: display(key) }),
      ),
      lease !== "0" && h(Badge, null, "Lease"),
    ],
  },
  { title: "Version", kind: "number optional", cell: (row) => count(row.version) },
  { title: "Modified at revision", kind: "number optional", cell: (row) => count(row.modRevision) },
  actionsColumn(
    (row) =>
      mayWrite(row.key) &&
      h(IconButton, {
        label: `Delete ${display(row.key)}`,
        icon: "trash",
        onClick: () => deleteKey(row),
      }),
  ),
];

/** @param {{params: import("../lib/router.js").Params, overview: Message}} props */
export function KeysPage({ params: { prefix = "" }, overview }) {
  const [isWatching, setWatching] = useState(false);
  const rows = usePages((start) => listKeys(prefix, start), [prefix]);
  const { data: permissions = [] } = useLoad(
    async () => (overview.isAdmin ? [] : permissionsOf(overview.user)),
    [overview.isAdmin],
  );
  const writable = permissions.filter(({ permType }) => permType !== "READ");
  const mayWrite = (key) => overview.isAdmin || writable.some((range) => covers(range, key));
  return [
    h(
      PageHeader,
      { title: "Keys", note: "The etcd-compatible key-value store." },
      h(Button, {
        label: "Watch",
        icon: "eye",
        "aria-pressed": isWatching,
        onClick: () => setWatching(!isWatching),
      }),
      (overview.isAdmin || writable.length > 0) &&
        h(Button, {
          label: "Create key",
          icon: "plus",
          kind: "primary",
          onClick: () => createKey(prefix),
        }),
    ),
    h(
      "div",
      { class: "split" },
      h(
        Card,
        {
          tools: h(Search, {
            label: "Key prefix",
            value: prefix,
            onChange: (text) => replaceParams({ prefix: text }),
          }),
        },
        rows.error?.code === "PERMISSION_DENIED"
          ? h(ReadablePrefixes, { permissions })
          : h(Table, {
              rows,
              columns: columnsFor(mayWrite),
              empty: prefix ? NO_MATCH : { icon: "list", title: "No keys" },
            }),
      ),
      isWatching && h(Changes, { key: prefix, prefix }),
    ),
  ];
}

/** @param {string} user */
async function permissionsOf(user) {
  const { roles } = await call("Auth/UserGet", { name: user });
  const records = await Promise.all(roles.map((role) => call("StorageAccess/GetRole", { role })));
  return records.flatMap((role) => role.keyPermissions);
}

/**
 * Shown when the user may not read the whole range.
 * @param {{permissions: Message[]}} props
 */
function ReadablePrefixes({ permissions }) {
  const readable = permissions
    .filter(({ permType }) => permType !== "WRITE")
    .map((range) => (range.rangeEnd ? prefixOf(range) : decode(range.key)));
  const prefixes = [...new Set(readable.filter(Boolean))];
  const link = (prefix) => [
    " ",
    h("a", { class: "mono", href: href("keys", { prefix }) }, h(Name, { text: prefix })),
  ];
  return h(Empty, {
    icon: "lock",
    title: "You do not have permission to read this range",
    text:
      prefixes.length > 0
        ? ["You may read:", prefixes.map(link)]
        : "A user with the root role can grant it.",
  });
}

/**
 * @param {string} prefix
 * @param {string} [start] the first key of the page
 */
async function listKeys(prefix, start) {
  const range = prefixRange(prefix);
  const read = (request) =>
    call("KV/Range", { ...request, limit: PAGE_SIZE, keysOnly: true, withoutCount: true });
  // A user may have the right to just the key of this name.
  const { kvs, more } = await read({ ...range, key: start ?? range.key }).catch((error) =>
    error.code === "PERMISSION_DENIED" && prefix ? read({ key: range.key }) : Promise.reject(error),
  );
  return { rows: kvs, next: more && successor(kvs.at(-1).key) };
}

/**
 * Applies an operation only if the key is as the user last saw it, and returns whether it did.
 * @param {{key: string, modRevision: string}} seen revision 0 stands for an absent key
 * @param {Message} operation
 */
async function ifUnchanged({ key, modRevision }, operation) {
  const compare = [{ key, target: "MOD", result: "EQUAL", modRevision }];
  return (await call("KV/Txn", { compare, success: [operation] })).succeeded;
}

/** @param {string} prefix */
function createKey(prefix) {
  showForm({
    title: "Create a key",
    fields: [
      { name: "key", label: "Key", value: prefix, required: true },
      { name: "value", label: "Value", type: "textarea" },
    ],
    action: "Create",
    async submit(values) {
      const key = encode(values.key);
      const requestPut = { key, value: encode(values.value) };
      if (!(await ifUnchanged({ key, modRevision: "0" }, { requestPut }))) {
        throw new Error("This key already exists.");
      }
      return `Created ${values.key}.`;
    },
  });
}

/**
 * @param {string} key
 * @param {boolean} mayWrite
 */
async function openKey(key, mayWrite) {
  const read = async () => (await call("KV/Range", { key })).kvs[0];
  let current = await read();
  if (!current) {
    throw new Error("This key no longer exists.");
  }
  const text = decode(current.value);
  const isText = text !== null && !NOT_EDITABLE.test(text);
  const label = isText ? "Value" : "Value, in base64 because it is not plain text";
  const shown = isText ? text : current.value;
  if (!mayWrite) {
    showResult(display(key), h(Command, { label, text: shown }));
    return;
  }
  showForm({
    title: display(key),
    text: `Version ${count(current.version)}, created at revision ${count(current.createRevision)}.`,
    fields: [{ name: "value", label, type: "textarea", value: shown }],
    action: "Save",
    async submit(values) {
      const value = isText ? encode(values.value) : parseBase64(values.value);
      const requestPut = { key, value, ignoreLease: current.modRevision !== "0" };
      if (await ifUnchanged(current, { requestPut })) {
        return `Saved ${display(key)}.`;
      }
      current = (await read()) ?? { key, modRevision: "0" };
      const now =
        current.value === undefined
          ? "It is deleted"
          : `Its value is now: ${display(current.value).slice(0, MAX_QUOTED_CHARS)}`;
      throw new Error(
        `The key has changed since it was loaded. Save again to store your text in any case. ${now}`,
      );
    },
  });
}

/** @param {string} text */
function parseBase64(text) {
  try {
    return btoa(atob(text.replace(/\s/g, "")));
  } catch {
    throw new Error(
      "The value is not base64, which has only letters, digits, + and /, and = at its end.",
    );
  }
}

/** @param {{key: string, modRevision: string}} row */
function deleteKey(row) {
  const shown = display(row.key);
  showForm({
    title: `Delete ${shown}?`,
    confirmName: shown,
    action: "Delete",
    async submit() {
      if (!(await ifUnchanged(row, { requestDeleteRange: { key: row.key } }))) {
        throw new Error("The key has changed since it was loaded, so it was left alone.");
      }
      return `Deleted ${shown}.`;
    },
  });
}
