import { h } from "preact";
import {
  Badge,
  Button,
  Card,
  IconButton,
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
import { useLoad, useLocalPages } from "../lib/load.js";
import { replaceParams } from "../lib/router.js";

/** @typedef {import("../lib/api.js").Message} Message */

const COLUMNS = [
  {
    title: "Access key",
    cell: ({ accessKeyId, description, isImported, status: state }) => [
      h("span", { class: "mono" }, accessKeyId),
      isImported && h(Badge, null, "Imported"),
      state === "WRONG_SECRET" && h(Badge, { tone: "critical" }, "Does not work on this node"),
      h("div", { class: "muted" }, h(Name, { text: description })),
    ],
  },
  { title: "User", cell: ({ user }) => h(Name, { text: user }) },
  {
    title: "Scope",
    kind: "optional",
    cell: ({ readOnly, bucketPrefix }) =>
      h(Name, {
        text: `${readOnly ? "Read" : "Read and write"} ${bucketPrefix ? `buckets ${bucketPrefix}…` : "the user's buckets"}`,
      }),
  },
  { title: "Created", kind: "optional", cell: (key) => h(Time, { millis: key.createdMillis }) },
  actionsColumn(({ accessKeyId }) =>
    h(IconButton, {
      label: `Delete ${accessKeyId}`,
      icon: "trash",
      onClick: () => deleteKey(accessKeyId),
    }),
  ),
];

const SETTINGS_FIELDS = [
  { name: "description", label: "Description" },
  {
    name: "bucketPrefix",
    label: "Bucket prefix",
    hint: "Leave it empty for all of the user's buckets.",
  },
  { name: "readOnly", label: "Read only", type: "checkbox" },
];

const settingsOf = (values, user) => ({
  user: values.user?.trim() ?? user,
  description: values.description.trim(),
  bucketPrefix: values.bucketPrefix.trim(),
  readOnly: Boolean(values.readOnly),
});

/** @param {{params: import("../lib/router.js").Params, overview: Message}} props */
export function AccessKeysPage({ params: { filter }, overview }) {
  const keys = useLoad(async () => (await call("AccessKeys/List")).keys, []);
  const textOf = (key) => `${key.accessKeyId} ${key.user} ${key.description}`;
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
        columns: COLUMNS,
        empty: filter ? NO_MATCH : { icon: "key", title: "No access keys" },
      }),
    ),
  ];
}

/** @param {Message} overview */
function createKey({ user, isAdmin }) {
  showForm({
    title: "Create an access key",
    fields: [
      isAdmin && { name: "user", label: "User", value: user || "root", required: true },
      ...SETTINGS_FIELDS,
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
      ...SETTINGS_FIELDS,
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
