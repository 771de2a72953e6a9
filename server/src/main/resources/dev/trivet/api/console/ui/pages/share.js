// A link to an object is a presigned S3 URL. Each has its own access key, so it can be revoked.
import { h } from "preact";
import { showForm, showResult } from "../components/dialog.js";
import { CopyField } from "../components/field.js";
import { call } from "../lib/api.js";
import { visible } from "../lib/bytes.js";

const LIFETIMES = [
  ["3600", "1 hour"],
  ["86400", "1 day"],
  ["604800", "7 days"],
];
const BUCKET_KEYS_LEVEL = 10;
const DESCRIPTION = /^Console link until (\S+Z) to /;
/** A description has at most 256 bytes, and a character up to four. */
const MAX_DESCRIBED_CHARS = 48;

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
    text: "Anyone who has the link can download this object until the link expires.",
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
      const now = Number(current.clockMillis);
      await deleteExpiredKeys(user, now);
      const until = new Date(now + lifetimeSeconds * 1000).toISOString().replace(/\.\d+/, "");
      const { accessKeyId, secretAccessKey } = await call("AccessKeys/Create", {
        user,
        readOnly: true,
        ...(current.featureLevel >= BUCKET_KEYS_LEVEL ? { bucket } : { bucketPrefix: bucket }),
        description: `Console link until ${until} to ${[...visible(key)].slice(-MAX_DESCRIBED_CHARS).join("")}`,
      });
      const request = { accessKeyId, secretAccessKey, endpoint, bucket, key, lifetimeSeconds };
      const { url } = await call("Console/PresignUrl", request).catch(async (error) => {
        await call("AccessKeys/Delete", { accessKeyId });
        throw error;
      });
      showResult(
        "Your link is ready",
        h(CopyField, { label: "Link", value: url }),
        h("p", { class: "muted" }, `To revoke it early, delete the access key ${accessKeyId}.`),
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
  for (const { accessKeyId, description } of keys) {
    if (Date.parse(DESCRIPTION.exec(description)?.[1]) < now) {
      await call("AccessKeys/Delete", { accessKeyId });
    }
  }
}
