// A bucket's usage, versioning, quota, lifecycle rules, access, policy and events.
import { h } from "preact";
import { Button, Card, Facts, Muted, Name, PageHeader, Time } from "../components/basics.js";
import { showForm } from "../components/dialog.js";
import { quotaField, quotaWarning } from "../components/quota.js";
import { Empty, whenLoaded } from "../components/states.js";
import { Table } from "../components/table.js";
import { call } from "../lib/api.js";
import { visible } from "../lib/bytes.js";
import { count, parseSize, plural, size } from "../lib/format.js";
import { useLoad, useLocalPages } from "../lib/load.js";
import { createKey } from "./access-keys.js";
import { EventRules } from "./bucket-events.js";
import { BucketUsage, storedBytes, trailTo, useBucket } from "./bucket-parts.js";
import { Lifecycle } from "./lifecycle.js";

/** @typedef {import("../lib/api.js").Message} Message */

const VERSIONING = { UNVERSIONED: "Off", ENABLED: "On", SUSPENDED: "Suspended" };
const USER_COLUMNS = [
  { title: "Who", cell: ({ who }) => h(Name, { text: who }) },
  { title: "Access", cell: (user) => user.access },
  { title: "Why", kind: "optional", cell: ({ reason }) => h(Name, { text: reason }) },
];

/** @param {{params: import("../lib/router.js").Params, overview: Message}} props */
export function BucketSettingsPage({ params: { name = "" }, overview }) {
  const loaded = useBucket(name);
  const { bucket, mayAdminister } = loaded.data ?? {};
  return [
    h(
      PageHeader,
      {
        title: "Settings",
        trail: trailTo(name, ""),
        note: bucket && !mayAdminister && "Only the bucket's owner and root can change these.",
      },
      mayAdminister &&
        !bucket.objectLock &&
        h(Button, {
          label: bucket.versioning === "ENABLED" ? "Suspend versioning" : "Enable versioning",
          icon: "history",
          onClick: () => switchVersioning(bucket),
        }),
      bucket &&
        overview.isAdmin &&
        h(Button, { label: "Set quota", icon: "edit", onClick: () => setQuota(bucket) }),
    ),
    h(
      Card,
      null,
      whenLoaded(loaded, () => h(Facts, { kind: "tiles", items: factsOf(bucket) })),
    ),
    bucket && [
      h(Lifecycle, { bucket: name, mayAdminister }),
      mayAdminister && h(Users, { bucket, overview }),
      h(Policy, { bucket: name, mayAdminister }),
      h(EventRules, { bucket: name, mayAdminister }),
    ],
  ];
}

/** @param {Message} bucket */
function factsOf(bucket) {
  const amount = (number, bytes) => [count(number), h(Muted, null, ` (${size(bytes)})`)];
  return [
    ["Used", h(BucketUsage, { bucket })],
    ["Objects", amount(bucket.objectCount, bucket.sizeBytes)],
    bucket.oldVersionCount > 0 && [
      "Old versions",
      amount(bucket.oldVersionCount, bucket.oldVersionBytes),
    ],
    bucket.uploadCount > 0 && [
      "Unfinished uploads",
      amount(bucket.uploadCount, bucket.uploadBytes),
    ],
    ["Versioning", VERSIONING[bucket.versioning]],
    bucket.objectLock && ["Object lock", describeLock(bucket.objectLock)],
    ["Owner", bucket.owner ? h(Name, { text: bucket.owner }) : h(Muted, null, "None")],
    ["Created", h(Time, { millis: bucket.createdMillis })],
  ];
}

/** @param {Message} lock */
function describeLock({ defaultMode, days, years }) {
  const period = days > 0 ? plural(days, "day") : plural(years, "year");
  return defaultMode === "NONE" ? "On" : `${period}, ${defaultMode.toLowerCase()} mode`;
}

/** @param {Message} record */
function switchVersioning({ name: bucket, versioning }) {
  const isOn = versioning === "ENABLED";
  showForm({
    title: `${isOn ? "Suspend" : "Enable"} versioning of ${bucket}?`,
    text: isOn
      ? "The existing versions stay. What is written from now on can be overwritten or deleted for good."
      : "Overwritten and deleted objects are kept, and use space until you or a lifecycle rule delete them. Versioning can later be suspended, but not turned off.",
    action: isOn ? "Suspend" : "Enable",
    async submit() {
      await call("BucketSettings/SetVersioning", {
        bucket,
        versioning: isOn ? "SUSPENDED" : "ENABLED",
      });
      return `${isOn ? "Suspended" : "Enabled"} versioning of ${bucket}.`;
    },
  });
}

/** @param {Message} record */
function setQuota(record) {
  showForm({
    title: `Set the quota of ${record.name}`,
    text: "Old versions and unfinished uploads count too.",
    fields: [quotaField(record.quotaBytes)],
    warn: ({ quota }) => quotaWarning(quota, storedBytes(record)),
    action: "Save",
    async submit({ quota }) {
      await call("BucketSettings/SetQuota", { bucket: record.name, quotaBytes: parseSize(quota) });
      return `Saved the quota of ${record.name}.`;
    },
  });
}

/** @param {{bucket: Message, overview: Message}} props */
function Users({ bucket, overview }) {
  const rows = useLocalPages({ data: bucket.users }, { textOf: (user) => user.who });
  const tools = h(
    "div",
    { class: "tools" },
    overview.isAdmin &&
      h(Button, { label: "Change owner", icon: "user", onClick: () => changeOwner(bucket) }),
    h(Button, {
      label: "Create access key",
      icon: "key",
      onClick: () => createKey(overview, bucket.name),
    }),
  );
  return h(
    Card,
    { title: "Access", tools },
    h(Table, { rows, columns: USER_COLUMNS, empty: { icon: "user", title: "Only root" } }),
  );
}

/** @param {Message} record */
function changeOwner({ name: bucket, owner: present }) {
  showForm({
    title: `Change the owner of ${bucket}`,
    fields: [{ name: "owner", label: "Owner", value: present, required: true }],
    action: "Save",
    async submit({ owner }) {
      await call("Blobs/SetBucketOwner", { bucket, owner: owner.trim() });
      return `Changed the owner of ${bucket}.`;
    },
  });
}

/** @param {{bucket: string, mayAdminister: boolean}} props */
function Policy({ bucket, mayAdminister }) {
  const loaded = useLoad(() => call("BucketSettings/GetPolicy", { bucket }), [bucket]);
  const policy = loaded.data;
  const lines = (json) => json.replaceAll("\t", "  ").split(/\r?\n/).map(visible).join("\n");
  const content = ({ json, isPublic }) => [
    isPublic && h("p", { class: "notice warning" }, "This policy gives anonymous callers access."),
    json
      ? h("pre", { class: "document mono", tabIndex: 0 }, lines(json))
      : h(Empty, {
          icon: "shield",
          title: "No policy",
          text: "A policy allows S3 requests, also those of anonymous callers, or denies any request.",
        }),
  ];
  const tools =
    mayAdminister &&
    policy &&
    h(
      "div",
      { class: "tools" },
      policy.json &&
        h(Button, { label: "Remove policy", icon: "trash", onClick: () => removePolicy(policy) }),
      h(Button, {
        label: policy.json ? "Edit policy" : "Add policy",
        icon: policy.json ? "edit" : "plus",
        onClick: () => editPolicy(policy),
      }),
    );
  return h(Card, { title: "Policy", tools }, whenLoaded(loaded, content));
}

/** @param {Message} policy */
function editPolicy(policy) {
  const example = {
    Version: "2012-10-17",
    Statement: {
      Effect: "Allow",
      Principal: "*",
      Action: "s3:GetObject",
      Resource: `arn:aws:s3:::${policy.bucket}/public/*`,
    },
  };
  showForm({
    title: `Policy of ${policy.bucket}`,
    fields: [
      {
        name: "json",
        label: "Policy, in JSON",
        type: "textarea",
        rows: 16,
        required: true,
        value: policy.json,
        placeholder: JSON.stringify(example, null, 2),
      },
    ],
    action: "Save",
    async submit({ json }) {
      await replacePolicy(policy, json);
      return `Saved the policy of ${policy.bucket}.`;
    },
  });
}

/** @param {Message} policy */
function removePolicy(policy) {
  showForm({
    title: `Remove the policy of ${policy.bucket}?`,
    text: "What it allows and what it denies both end at once.",
    confirmName: policy.bucket,
    action: "Remove",
    async submit() {
      await replacePolicy(policy, "");
      return `Removed the policy of ${policy.bucket}.`;
    },
  });
}

/**
 * @param {Message} loaded the policy that the user has seen
 * @param {string} json
 */
async function replacePolicy({ bucket, json: seen }, json) {
  if ((await call("BucketSettings/GetPolicy", { bucket })).json !== seen) {
    throw new Error("The policy has changed since it was loaded. Cancel to see the new one.");
  }
  await call("BucketSettings/SetPolicy", { bucket, json });
}
