import { h } from "preact";
import {
  Badge,
  Button,
  Card,
  IconButton,
  Muted,
  Name,
  PageHeader,
  Search,
  Time,
} from "../components/basics.js";
import { showForm, showResult } from "../components/dialog.js";
import { CopyField } from "../components/field.js";
import { NO_MATCH } from "../components/states.js";
import { actionsColumn, Table } from "../components/table.js";
import { call } from "../lib/api.js";
import { relativeTime } from "../lib/format.js";
import { useLoad, useLocalPages } from "../lib/load.js";
import { replaceParams } from "../lib/router.js";

/** @typedef {import("../lib/api.js").Message} Message */

const HOUR_MILLIS = 3_600_000;
const DAY_MILLIS = 24 * HOUR_MILLIS;
const LIFETIMES = [
  ["0", "Never"],
  ["30", "After 30 days"],
  ["90", "After 90 days"],
  ["365", "After a year"],
];

/** @param {Message} key */
function scopeOf({ readOnly, bucket, bucketPrefix }) {
  const buckets = bucketPrefix ? `buckets ${bucketPrefix}…` : "the user's buckets";
  return `${readOnly ? "Read" : "Read and write"} ${bucket ? `bucket ${bucket}` : buckets}`;
}

/** @param {string} millis */
const timeOrNever = (millis) => (Number(millis) ? h(Time, { millis }) : h(Muted, null, "Never"));

/**
 * The nodes record a use once an hour, so the last one may be that much later.
 * @param {Message} key
 * @param {string} nowMillis by the cluster's clock
 */
function lastUse({ lastUsedMillis }, nowMillis) {
  if (!Number(lastUsedMillis)) {
    return h(Muted, null, "Not seen");
  }
  const hours = Math.ceil((nowMillis - lastUsedMillis) / HOUR_MILLIS);
  if (hours <= 1) {
    return "Within the last hour";
  }
  return hours <= 24
    ? `${hours - 2} to ${hours} hours ago`
    : `About ${relativeTime(lastUsedMillis)}`;
}

/** @param {Message} overview */
const columnsFor = ({ isAuthEnabled, isAdmin, status: current }) => [
  {
    title: "Access key",
    cell: ({
      accessKeyId,
      description,
      isImported,
      isUnconfirmed,
      expiresMillis,
      status: state,
      ...scope
    }) => [
      h("span", { class: "mono" }, accessKeyId),
      isImported && h(Badge, null, "Imported"),
      isUnconfirmed && isAuthEnabled && h(Badge, { tone: "critical" }, "Unconfirmed"),
      Number(expiresMillis) > 0 &&
        Number(expiresMillis) <= Number(current.clockMillis) &&
        h(Badge, { tone: "critical" }, "Expired"),
      state === "WRONG_SECRET" && h(Badge, { tone: "critical" }, "Does not work on this node"),
      h("div", { class: "muted" }, h(Name, { text: description })),
      h("div", { class: "muted phone-only" }, h(Name, { text: scopeOf(scope) })),
      h("div", { class: "muted phone-only" }, "Expires: ", timeOrNever(expiresMillis)),
      h("div", { class: "muted phone-only" }, "Last used: ", lastUse(scope, current.clockMillis)),
    ],
  },
  { title: "User", cell: ({ user }) => h(Name, { text: user }) },
  { title: "Scope", kind: "optional", cell: (key) => h(Name, { text: scopeOf(key) }) },
  { title: "Created", kind: "optional", cell: (key) => h(Time, { millis: key.createdMillis }) },
  { title: "Expires", kind: "optional", cell: (key) => timeOrNever(key.expiresMillis) },
  { title: "Last used", kind: "optional", cell: (key) => lastUse(key, current.clockMillis) },
  actionsColumn(({ accessKeyId, isUnconfirmed }) => [
    isUnconfirmed &&
      isAuthEnabled &&
      isAdmin &&
      h(Button, { label: "Confirm", onClick: () => confirmKey(accessKeyId) }),
    h(IconButton, {
      label: `Delete ${accessKeyId}`,
      icon: "trash",
      onClick: () => deleteKey(accessKeyId),
    }),
  ]),
];

/** @param {string} [bucket] */
const settingsFields = (bucket) => [
  { name: "description", label: "Description" },
  {
    name: "bucket",
    label: "One bucket",
    value: bucket,
    required: Boolean(bucket),
    hint: "The key reaches only the objects of this bucket.",
  },
  !bucket && {
    name: "bucketPrefix",
    label: "Bucket prefix",
    hint: "Leave both empty for all of the user's buckets.",
  },
  { name: "days", label: "Expires", type: "select", options: LIFETIMES },
  { name: "readOnly", label: "Read only", type: "checkbox" },
];

const settingsOf = (values, user) => ({
  user: values.user?.trim() ?? user,
  description: values.description.trim(),
  bucket: values.bucket.trim(),
  bucketPrefix: values.bucketPrefix?.trim(),
  lifetimeMillis: values.days * DAY_MILLIS,
  readOnly: Boolean(values.readOnly),
});

/** @param {{params: import("../lib/router.js").Params, overview: Message}} props */
export function AccessKeysPage({ params: { filter }, overview }) {
  const keys = useLoad(async () => (await call("AccessKeys/List")).keys, []);
  const textOf = (key) => `${key.accessKeyId} ${key.user} ${key.description} ${scopeOf(key)}`;
  return [
    h(
      PageHeader,
      {
        title: "Access keys",
        note: "Credentials for S3 clients. A key has at most the rights of its user.",
      },
      overview.isAdmin &&
        h(Button, { label: "Import access key", icon: "download", onClick: importKey }),
      h(Button, {
        label: "Create access key",
        icon: "plus",
        kind: "primary",
        onClick: () => createKey(overview),
      }),
    ),
    h(
      Card,
      {
        tools: h(Search, {
          label: "Filter",
          value: filter,
          onChange: (text) => replaceParams({ filter: text }),
        }),
      },
      h(Table, {
        rows: useLocalPages(keys, { filter, textOf }),
        columns: columnsFor(overview),
        empty: filter ? NO_MATCH : { icon: "key", title: "No access keys" },
      }),
    ),
  ];
}

/**
 * @param {Message} overview
 * @param {string} [bucket]
 */
export function createKey({ user, isAdmin }, bucket) {
  showForm({
    title: "Create an access key",
    fields: [
      isAdmin && { name: "user", label: "User", value: user || "root", required: true },
      ...settingsFields(bucket),
    ],
    action: "Create",
    async submit(values) {
      const key = await call("AccessKeys/Create", settingsOf(values, user));
      showResult(
        "Your access key is ready",
        h(CopyField, { label: "Access key ID", value: key.accessKeyId }),
        h(CopyField, { label: "Secret access key", value: key.secretAccessKey }),
        h("p", { class: "notice warning" }, "Copy the secret now. It is not shown again."),
      );
    },
  });
}

function importKey() {
  showForm({
    title: "Import an access key",
    text: "Clients of another S3 server keep their key. It gets the rights of the user that you name.",
    fields: [
      { name: "id", label: "Access key ID", required: true },
      { name: "secret", label: "Secret access key", type: "password", required: true },
      { name: "user", label: "User", required: true },
      ...settingsFields(),
    ],
    action: "Import",
    async submit(values) {
      const key = await call("AccessKeys/Import", {
        accessKeyId: values.id.trim(),
        secretAccessKey: values.secret.trim(),
        settings: settingsOf(values),
      });
      const warning = " The node has no secret file, so its data directory reveals this key.";
      return `Imported ${key.accessKeyId}.${key.status === "UNPROTECTED" ? warning : ""}`;
    },
  });
}

/** @param {string} accessKeyId */
function confirmKey(accessKeyId) {
  showForm({
    title: `Confirm ${accessKeyId}?`,
    text: "Anyone could create a key while authentication was off. Confirm only one that you know.",
    action: "Confirm",
    async submit() {
      await call("AccessKeys/Confirm", { accessKeyId });
      return `Confirmed ${accessKeyId}.`;
    },
  });
}

/** @param {string} accessKeyId */
function deleteKey(accessKeyId) {
  showForm({
    title: "Delete this access key?",
    text: "Clients and links that use it stop working.",
    confirmName: accessKeyId,
    action: "Delete",
    async submit() {
      await call("AccessKeys/Delete", { accessKeyId });
      return `Deleted ${accessKeyId}.`;
    },
  });
}
