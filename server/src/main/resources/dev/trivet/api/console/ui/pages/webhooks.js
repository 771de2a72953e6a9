// The URLs that get alerts, heartbeats and bucket events.
import { h } from "preact";
import { Badge, Button, Card, IconButton, Name, PageHeader, Time } from "../components/basics.js";
import { showForm } from "../components/dialog.js";
import { actionsColumn, Table } from "../components/table.js";
import { call } from "../lib/api.js";
import { count, duration, parseCount, plural } from "../lib/format.js";
import { useLoad, useLocalPages } from "../lib/load.js";

/** @typedef {import("../lib/api.js").Message} Webhook a Webhook of webhooks.proto */

const REFRESH_MILLIS = 3000;
const FORMATS = { JSON: "JSON", NTFY: "ntfy", SLACK: "Slack" };

const numberField = (name, label, value, hint) => ({
  name,
  label,
  value: String(value),
  hint,
  inputMode: "numeric",
  required: true,
});

/** One card for each use of webhooks, with the fields of its settings. */
const SECTIONS = [
  {
    title: "Alerts",
    noun: "alert webhook",
    types: Object.keys(FORMATS),
    empty: {
      icon: "bell",
      title: "No one is alerted",
      text: "Get a message when the verdict gets worse or better.",
    },
    describe: ({ type, delayMillis }) => `${FORMATS[type]}, after ${duration(delayMillis / 1000)}`,
    fields: ({ type, delayMillis = 60_000 }) => [
      {
        name: "type",
        label: "Format",
        type: "select",
        value: type,
        options: [...(type ? [] : [["", "Choose by the host name"]]), ...Object.entries(FORMATS)],
      },
      numberField(
        "delay",
        "Delay in seconds",
        Math.round(delayMillis / 1000),
        "A shorter problem causes no message.",
      ),
    ],
    parse: ({ type, delay }) => ({
      type: type || undefined,
      delayMillis: parseCount(delay, "Delay") * 1000,
    }),
  },
  {
    title: "Heartbeats",
    noun: "heartbeat",
    types: ["HEARTBEAT"],
    empty: {
      icon: "overview",
      title: "No heartbeat",
      text: "A monitor elsewhere notices when the requests stop, even if all servers are lost.",
    },
    describe: ({ intervalMillis }) => `Every ${duration(intervalMillis / 1000)}`,
    fields: ({ intervalMillis = 60_000 }) => [
      numberField("interval", "Interval in seconds", Math.round(intervalMillis / 1000)),
    ],
    parse: ({ interval }) => ({
      type: "HEARTBEAT",
      intervalMillis: parseCount(interval, "Interval") * 1000,
    }),
  },
  {
    title: "Bucket events",
    noun: "event webhook",
    types: ["EVENTS"],
    empty: {
      icon: "bucket",
      title: "No webhook for events",
      text: "Add one here, and then choose the events in a bucket's settings.",
    },
    describe: ({ bucketPrefix }) =>
      bucketPrefix ? `For buckets ${bucketPrefix}…` : "For any bucket",
    fields: ({ bucketPrefix, queueLimit = 100_000 }) => [
      {
        name: "bucketPrefix",
        label: "Bucket prefix",
        value: bucketPrefix,
        hint: "Leave it empty to let every bucket's owner use the webhook.",
      },
      numberField(
        "limit",
        "Queue limit",
        queueLimit,
        "When this many events wait, new ones are dropped.",
      ),
    ],
    parse: ({ bucketPrefix, limit }) => ({
      type: "EVENTS",
      bucketPrefix: bucketPrefix.trim(),
      queueLimit: parseCount(limit, "Queue limit"),
    }),
  },
];

const loadWebhooks = async () => (await call("Webhooks/List")).webhooks;

/** @param {{overview: import("../lib/api.js").Message}} props */
export function WebhooksPage({ overview: { isAdmin } }) {
  const loaded = useLoad(loadWebhooks, [], REFRESH_MILLIS);
  return [
    h(PageHeader, {
      title: "Alerts and webhooks",
      note: "URLs that the cluster calls. They often hold secrets, so only their hosts are shown.",
    }),
    SECTIONS.map((section) => h(Section, { section, loaded, isAdmin })),
  ];
}

/** @param {{section: (typeof SECTIONS)[0], loaded: import("../lib/load.js").Loaded<Webhook[]>, isAdmin: boolean}} props */
function Section({ section, loaded, isAdmin }) {
  const data = loaded.data?.filter(({ settings }) => section.types.includes(settings.type));
  const columns = [
    {
      title: "Webhook",
      cell: ({ name, origin }) => [
        h(Name, { text: name }),
        h("div", { class: "muted" }, h(Name, { text: origin })),
      ],
    },
    {
      title: "Settings",
      kind: "optional",
      cell: ({ settings, arn, hasToken }) => [
        section.describe(settings),
        hasToken && ", with a token",
        h("div", { class: "muted mono" }, h(Name, { text: arn })),
      ],
    },
    { title: "State", cell: (webhook) => stateOf(webhook, isAdmin) },
    actionsColumn(
      (webhook) =>
        isAdmin && [
          h(IconButton, {
            label: `Test ${webhook.name}`,
            icon: "send",
            onClick: () => test(webhook),
          }),
          h(IconButton, {
            label: `Edit ${webhook.name}`,
            icon: "edit",
            onClick: () => edit(section, webhook),
          }),
          h(IconButton, {
            label: `Remove ${webhook.name}`,
            icon: "trash",
            onClick: () => remove(webhook),
          }),
        ],
    ),
  ];
  return h(
    Card,
    {
      title: section.title,
      tools:
        isAdmin &&
        h(Button, { label: `Add ${section.noun}`, icon: "plus", onClick: () => edit(section) }),
    },
    h(
      "div",
      { class: "webhooks" },
      h(Table, { rows: useLocalPages({ ...loaded, data }), columns, empty: section.empty }),
    ),
  );
}

/**
 * @param {Webhook} webhook
 * @param {boolean} isAdmin
 */
function stateOf(webhook, isAdmin) {
  const { error, failingSinceMillis, queuedEvents, droppedEvents, isConfirmed } = webhook;
  const [tone, state] = error
    ? ["critical", "Failing"]
    : isConfirmed
      ? ["ok", "Works"]
      : ["neutral", "Not confirmed"];
  return [
    h(
      "div",
      { class: "webhook-state" },
      h(Badge, { tone }, state),
      queuedEvents > 0 && h(Badge, null, `${count(queuedEvents)} queued`),
      droppedEvents > 0 && h(Badge, { tone: "warning" }, `${count(droppedEvents)} dropped`),
    ),
    !error && !isConfirmed && h("div", { class: "muted" }, "Send a test."),
    error &&
      h(
        "div",
        { class: "muted" },
        "Began ",
        h(Time, { millis: failingSinceMillis }),
        `: ${error}.`,
      ),
    isAdmin &&
      h(
        "div",
        { class: "webhook-state" },
        error &&
          queuedEvents > 0 &&
          h(Button, { label: "Skip event", onClick: () => skip(webhook) }),
        droppedEvents > 0 && h(Button, { label: "Dismiss", onClick: () => dismiss(webhook) }),
      ),
  ];
}

/**
 * @param {(typeof SECTIONS)[0]} section
 * @param {Webhook} [old]
 */
function edit(section, old) {
  showForm({
    title: old ? `Edit ${old.name}` : `New ${section.noun}`,
    fields: [
      !old && { name: "name", label: "Name", required: true },
      {
        name: "url",
        label: "URL",
        required: !old?.origin,
        hint: old?.origin ? "Leave it empty to keep the URL." : "It is not shown again.",
      },
      {
        name: "token",
        label: "Bearer token",
        type: "password",
        autocomplete: "new-password",
        hint: old?.hasToken
          ? "Leave it empty to keep the token."
          : "Only if the receiver needs one.",
      },
      old?.hasToken && { name: "removesToken", label: "Remove the token", type: "checkbox" },
      {
        name: "caCertificates",
        label: "Private CA",
        type: "textarea",
        rows: 2,
        value: old?.settings.caCertificates,
        hint: "Its certificate in PEM form, if no public CA has signed the receiver's.",
      },
      ...section.fields(old?.settings ?? {}),
    ],
    action: "Save",
    async submit(values) {
      const name = old?.name ?? values.name.trim();
      const url = values.url.trim();
      if (name.includes("/")) {
        // The node would reject it too, but its audit log shows names.
        throw new Error("Enter a short name such as ops. The URL has its own field.");
      }
      if (values.token && values.removesToken) {
        throw new Error("Enter a new token, or remove the token, but not both.");
      }
      const token = values.removesToken ? "" : values.token || undefined;
      if (!old && (await loadWebhooks()).some((other) => other.name === name)) {
        throw new Error(`The webhook ${name} exists already.`);
      }
      await call("Webhooks/Set", {
        name,
        target: url || token !== undefined ? { url, token } : undefined,
        settings: { ...section.parse(values), caCertificates: values.caCertificates.trim() },
      });
      return `Saved ${name}.`;
    },
  });
}

/** @param {Webhook} webhook */
function test({ name, origin }) {
  showForm({
    title: `Test ${name}`,
    text: "The node that serves this page sends a test message.",
    action: "Send",
    async submit() {
      await call("Webhooks/Test", { name });
      return `${origin} accepted the test message.`;
    },
  });
}

/** @param {Webhook} webhook */
function remove({ name, queuedEvents }) {
  showForm({
    title: `Remove ${name}?`,
    text:
      queuedEvents > 0
        ? `This discards ${plural(queuedEvents, "queued event")}.`
        : "Its URL is no longer called.",
    confirmName: name,
    action: "Remove",
    async submit() {
      await call("Webhooks/Remove", { name });
      return `Removed ${name}.`;
    },
  });
}

/** @param {Webhook} webhook */
function skip({ name }) {
  showForm({
    title: `Skip the oldest event of ${name}?`,
    text: "It is never delivered. Do this if the receiver rejects only that event.",
    confirmName: name,
    action: "Skip",
    async submit() {
      const skipped = await call("Webhooks/Skip", { name });
      return `Skipped ${skipped.name} of ${skipped.bucket}/${skipped.key}.`;
    },
  });
}

/** @param {Webhook} webhook */
function dismiss({ name }) {
  showForm({
    title: `Dismiss the dropped events of ${name}?`,
    text: "The verdict stops reporting them. To find what the receiver has missed, list the buckets.",
    action: "Dismiss",
    async submit() {
      await call("Webhooks/Dismiss", { name });
      return `Dismissed the dropped events of ${name}.`;
    },
  });
}
