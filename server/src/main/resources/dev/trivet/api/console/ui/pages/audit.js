import { h } from "preact";
import { Badge, Card, Muted, Name, PageHeader, Search, Time } from "../components/basics.js";
import { NO_MATCH } from "../components/states.js";
import { Table } from "../components/table.js";
import { call } from "../lib/api.js";
import { useLoad, useLocalPages } from "../lib/load.js";
import { replaceParams } from "../lib/router.js";

const POLL_MILLIS = 10_000;
const MAX_SHOWN_CHARS = 160;

/** The calls whose own names do not say what they did. */
const ACTIONS = {
  "AccessKeys/Create": "Create access key",
  "AccessKeys/Delete": "Delete access key",
  "AccessKeys/Import": "Import access key",
  "Admin/Restore": "Restore keys",
  "Auth/AuthDisable": "Turn authentication off",
  "Auth/AuthEnable": "Turn authentication on",
  "Auth/Authenticate": "Log in",
  "Backups/ReadRows": "Back up",
  "Backups/Restore": "Restore backup",
  "Console/PresignUrl": "Share object",
  "KV/DeleteRange": "Delete keys",
  "KV/Txn": "Delete keys in a transaction",
  "Objects/Delete": "Delete object",
  "Objects/Transact": "Delete objects in a transaction",
  "Standby/Promote": "Promote standby",
  "Standby/Update": "Update standby",
  "StorageAccess/Grant": "Grant storage permission",
  "StorageAccess/Revoke": "Revoke storage permission",
  "VolumeSnapshots/Create": "Take snapshot",
  "VolumeSnapshots/Delete": "Delete snapshot",
  "VolumeSnapshots/Rollback": "Roll back volume",
  "Volumes/CreateVolumeWithRoot": "Create volume",
};

/** @param {{action: string, details: string}} entry with an action such as Volumes/DeleteVolume */
function describe({ action, details }) {
  if (action === "Objects/Delete" && / version_id="/.test(details)) {
    // Deleting a delete marker restores its object, and the request does not say which it is.
    return "Delete version, or restore object";
  }
  const method = action
    .replace(/^Webhooks\/([A-Z][a-z]+)$/, "$1Webhook")
    .replace(/.*\//, "")
    .replace(/^(User|Role|Member)([A-Z][a-z]+)$/, "$2$1")
    .replace(/^(User|Role)(?=[A-Z])/, "");
  return (
    ACTIONS[action] ?? method.replace(/(?<=[a-z])[A-Z]/g, (first) => ` ${first.toLowerCase()}`)
  );
}

/** @param {string} text */
const shorten = (text) =>
  text.length > MAX_SHOWN_CHARS ? `${text.slice(0, MAX_SHOWN_CHARS)}…` : text;

const COLUMNS = [
  {
    title: "Action",
    cell: ({ audit: { action, result, details } }) => [
      h("span", null, describe({ action, details })),
      result !== "OK" && h(Badge, { tone: "critical" }, result),
      h(
        "div",
        { class: "muted mono", title: details },
        h(Name, { text: shorten(`${action} ${details}`.trim()) }),
      ),
    ],
  },
  {
    title: "User",
    cell: ({ audit }) => (audit.user ? h(Name, { text: audit.user }) : h(Muted, null, "Anonymous")),
  },
  {
    title: "From",
    kind: "optional",
    cell: ({ audit }) => [audit.address, h(Muted, null, ` ${audit.via}`)],
  },
  { title: "When", kind: "number", cell: (row) => h(Time, { millis: row.timeMillis }) },
];

/** @param {{params: import("../lib/router.js").Params}} props */
export function AuditPage({ params: { filter } }) {
  const entries = useLoad(
    async () => (await call("Monitor/GetEvents", { audit: true })).events,
    [],
    POLL_MILLIS,
  );
  const textOf = ({ audit }) => [describe(audit), ...Object.values(audit)].join(" ");
  return [
    h(PageHeader, {
      title: "Audit log",
      note: "The latest changes of access, and other administrative or destructive calls. The nodes' logs have all.",
    }),
    h(
      "div",
      { class: "audit" },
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
          rows: useLocalPages(entries, { filter, textOf }),
          columns: COLUMNS,
          empty: filter
            ? NO_MATCH
            : { icon: "history", title: "No entries since the nodes started" },
        }),
      ),
    ),
  ];
}
