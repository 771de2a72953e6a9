// A link to an object is a presigned S3 URL. Each has its own access key, so it can be revoked.
import { h } from "preact";
import { Card, Time } from "../components/basics.js";
import { showForm, showResult } from "../components/dialog.js";
import { CopyField } from "../components/field.js";
import { actionsColumn, RowButton, Table } from "../components/table.js";
import { call } from "../lib/api.js";
import { visible } from "../lib/bytes.js";
import { useLoad, useLocalPages } from "../lib/load.js";

const LIFETIMES = [
  ["3600", "1 hour"],
  ["86400", "1 day"],
  ["604800", "7 days"],
];
const BUCKET_KEYS_LEVEL = 10;
const DESCRIPTION = /^Console link until (\S+Z) to /;
/** A description has at most 256 bytes, and a character up to four. */
const MAX_DESCRIBED_CHARS = 48;
const [FNV_OFFSET, FNV_PRIME] = [0xcbf29ce484222325n, 0x100000001b3n];

/** Names exactly one key: by itself if it fits, and otherwise by its end and its FNV-1a hash. */
function described(key) {
  const shown = [...visible(key)];
  if (shown.length <= MAX_DESCRIBED_CHARS && visible(key) === key) {
    return key;
  }
  const hash = new TextEncoder()
    .encode(key)
    .reduce((sum, byte) => BigInt.asUintN(64, (sum ^ BigInt(byte)) * FNV_PRIME), FNV_OFFSET);
  return `${shown.slice(-MAX_DESCRIBED_CHARS).join("")} #${hash.toString(16)}`;
}

/** NaN for a key that is no link's. */
const expiryOf = ({ description }) => Date.parse(DESCRIPTION.exec(description)?.[1]);

/**
 * @param {string} bucket
 * @param {string} key
 * @param {import("../lib/api.js").Message} overview
 */
export function shareObject(bucket, key, overview) {
  const { s3Port, status: current } = overview;
  const user = overview.user || "root";
  showForm({
    title: `Share ${key}`,
    text: "Anyone who has the link can download this object until the link expires. If the object is replaced, the link gives the new content.",
    fields: [
      {
        name: "lifetimeSeconds",
        label: "Expires after",
        type: "select",
        options: LIFETIMES,
        value: "86400",
      },
      {
        name: "endpoint",
        label: "S3 address",
        required: true,
        value: s3Port ? `${location.protocol}//${location.hostname}:${s3Port}` : "",
        hint: s3Port
          ? "As the recipient reaches it."
          : `${current.answeringMember} does not serve S3. Enter the address of a node that runs with --s3.`,
      },
    ],
    action: "Create link",
    async submit({ lifetimeSeconds, endpoint }) {
      if (key.split("/").some((part) => part === "." || part === "..")) {
        throw new Error("Browsers remove . and .. from a link, so no link to this key would work.");
      }
      // This fails if the object is gone, or if the bucket's policy denies it to this user.
      await call("Objects/Head", { bucket, key });
      const now = Number(current.clockMillis);
      await deleteExpiredKeys(user, now);
      const until = new Date(now + lifetimeSeconds * 1000).toISOString().replace(/\.\d+/, "");
      const { accessKeyId, secretAccessKey } = await call("AccessKeys/Create", {
        user,
        readOnly: true,
        ...(current.featureLevel >= BUCKET_KEYS_LEVEL
          ? { bucket, lifetimeMillis: lifetimeSeconds * 1000 }
          : { bucketPrefix: bucket }),
        description: `Console link until ${until} to ${described(key)}`,
      });
      const request = { accessKeyId, secretAccessKey, endpoint, bucket, key, lifetimeSeconds };
      const { url } = await call("Console/PresignUrl", request).catch(async (error) => {
        await call("AccessKeys/Delete", { accessKeyId });
        throw error;
      });
      showResult(
        "Your link is ready",
        h(CopyField, { label: "Link", value: url }),
        h("p", { class: "muted" }, "You can revoke it early on the object's page."),
      );
    },
  });
}

/**
 * Keeps the keys of old links from using up the user's limit.
 * @param {string} user
 * @param {number} now by the cluster's clock
 */
async function deleteExpiredKeys(user, now) {
  const { keys } = await call("AccessKeys/List", { user });
  for (const { accessKeyId } of keys.filter((each) => expiryOf(each) < now)) {
    await call("AccessKeys/Delete", { accessKeyId });
  }
}

/**
 * The links to an object that still work. Users see their own, and root sees all.
 * @param {{bucket: string, objectKey: string, now: number}} props
 */
export function Links({ bucket, objectKey, now }) {
  const { data } = useLoad(() => call("AccessKeys/List"), []);
  const links = data?.keys.filter(
    (each) =>
      (each.bucket || each.bucketPrefix) === bucket &&
      each.description.replace(DESCRIPTION, "") === described(objectKey) &&
      expiryOf(each) > now,
  );
  const rows = useLocalPages({ data: links });
  const columns = [
    { title: "Access key", kind: "optional", cell: ({ accessKeyId }) => accessKeyId },
    { title: "Created", cell: ({ createdMillis }) => h(Time, { millis: createdMillis }) },
    { title: "Expires", cell: (each) => h(Time, { millis: expiryOf(each) }) },
    actionsColumn(({ accessKeyId }) =>
      h(RowButton, {
        label: "Revoke",
        description: `Revoke ${accessKeyId}`,
        icon: "trash",
        onClick: () => revoke(accessKeyId),
      }),
    ),
  ];
  return links?.length > 0 && h(Card, { title: "Links" }, h(Table, { rows, columns }));
}

/** @param {string} accessKeyId */
function revoke(accessKeyId) {
  showForm({
    title: "Revoke this link?",
    action: "Revoke",
    async submit() {
      await call("AccessKeys/Delete", { accessKeyId });
      return "Revoked the link.";
    },
  });
}
