// The rules that send a bucket's changes to webhooks.
import { h } from "preact";
import { Badge, Button, Card, IconButton, Name } from "../components/basics.js";
import { showForm } from "../components/dialog.js";
import { actionsColumn, Table } from "../components/table.js";
import { call } from "../lib/api.js";
import { useLoad, useLocalPages } from "../lib/load.js";

/** @typedef {import("../lib/api.js").Message} Rule an EventRule of webhooks.proto */

const EVENTS = new Map([
  ["s3:ObjectCreated:*", "Created"],
  ["s3:ObjectRemoved:*", "Removed"],
  ["s3:LifecycleExpiration:*", "Expired"],
  ["s3:ObjectTagging:*", "Tags changed"],
]);

const load = (bucket) => call("BucketSettings/GetEventRules", { bucket });

/** @param {{bucket: string, mayAdminister: boolean}} props */
export function EventRules({ bucket, mayAdminister }) {
  const loaded = useLoad(() => load(bucket), [bucket]);
  const { rules, webhooks = [] } = loaded.data ?? {};
  const lines = (texts) => texts.filter(Boolean).map((text) => h("div", null, h(Name, { text })));
  const columns = [
    {
      title: "Webhook",
      cell: ({ webhook }) => [
        h(Name, { text: webhook }),
        !webhooks.includes(webhook) && h(Badge, { tone: "warning" }, "Not set up"),
      ],
    },
    {
      title: "Applies to",
      cell: ({ prefix, suffix }) =>
        prefix || suffix
          ? lines([prefix && `Prefix ${prefix}`, suffix && `Suffix ${suffix}`])
          : "The whole bucket",
    },
    {
      title: "Events",
      cell: ({ events }) => lines(events.map((name) => EVENTS.get(name) ?? name)),
    },
    actionsColumn(
      (rule) =>
        mayAdminister &&
        h(IconButton, {
          label: `Delete event rule ${rule.id}`,
          icon: "trash",
          onClick: () => deleteRule(bucket, rule),
        }),
    ),
  ];
  const tools =
    mayAdminister &&
    webhooks.length > 0 &&
    h(Button, { label: "Add event rule", icon: "plus", onClick: () => addRule(bucket, webhooks) });
  const text =
    webhooks.length > 0
      ? "A rule calls a webhook when objects are created or removed."
      : "Root must first add an event webhook on the Webhooks page.";
  return h(
    Card,
    { title: "Events", tools },
    h(Table, {
      rows: useLocalPages({ ...loaded, data: rules }),
      columns,
      empty: { icon: "bell", title: "No events are sent", text },
    }),
  );
}

/**
 * @param {string} bucket
 * @param {string[]} webhooks
 */
function addRule(bucket, webhooks) {
  showForm({
    title: "Add an event rule",
    fields: [
      {
        name: "webhook",
        label: "Webhook",
        type: "select",
        options: webhooks.map((name) => [name, name]),
      },
      {
        legend: "Applies to",
        hint: "Leave both empty for the whole bucket.",
        fields: [
          { name: "prefix", label: "Key prefix" },
          { name: "suffix", label: "Key suffix" },
        ],
      },
      {
        legend: "Events",
        fields: [...EVENTS].map(([name, label], index) => ({
          name,
          label,
          type: "checkbox",
          defaultChecked: index === 0,
        })),
      },
    ],
    warn: ({ prefix, suffix }) =>
      (prefix + suffix).includes("*")
        ? "A * is no wildcard here: it matches only that character."
        : undefined,
    action: "Save",
    async submit({ webhook, prefix, suffix, ...checked }) {
      const events = [...EVENTS.keys()].filter((name) => checked[name]);
      await change(bucket, (rules) => [...rules, { webhook, prefix, suffix, events }]);
      return `Events of ${bucket} now go to ${webhook}.`;
    },
  });
}

/**
 * @param {string} bucket
 * @param {Rule} rule
 */
function deleteRule(bucket, { id, webhook }) {
  showForm({
    title: `Delete this rule for ${webhook}?`,
    text: "Events that are queued already are still delivered.",
    action: "Delete",
    async submit() {
      await change(bucket, (rules) => rules.filter((rule) => rule.id !== id));
      return `Deleted the rule for ${webhook}.`;
    },
  });
}

/**
 * Rules are saved all at once, so this reads them again to keep what others have changed.
 * @param {string} bucket
 * @param {(rules: Rule[]) => Rule[]} edit
 */
async function change(bucket, edit) {
  await call("BucketSettings/SetEventRules", { bucket, rules: edit((await load(bucket)).rules) });
}
