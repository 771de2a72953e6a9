// What the pages of a bucket share.
import { h } from "preact";
import { Badge, Meter, Muted } from "../components/basics.js";
import { useSubject } from "../components/dialog.js";
import { call } from "../lib/api.js";
import { size } from "../lib/format.js";
import { useLoad } from "../lib/load.js";
import { href } from "../lib/router.js";

/** @typedef {import("../lib/api.js").Message} Message */

/**
 * Loads the BucketDetails of console_buckets.proto.
 * @param {string} bucket
 */
export function useBucket(bucket) {
  const loaded = useLoad(() => call("BucketSettings/GetBucket", { bucket }), [bucket]);
  const shown = loaded.data?.bucket;
  useSubject(shown && `${shown.name} ${shown.createdMillis}`, () => requireSameBucket(shown));
  return loaded;
}

/**
 * A bucket has no id, so the time of its creation stands for one.
 * @param {import("../lib/api.js").Message} shown
 */
export async function requireSameBucket({ name, createdMillis }) {
  const { bucket } = await call("BucketSettings/GetBucket", { bucket: name });
  if (bucket.createdMillis !== createdMillis) {
    throw new Error(`Another bucket has taken the name ${name}.`);
  }
}

/**
 * What counts against the quota.
 * @param {Message} bucket
 */
export const storedBytes = ({ sizeBytes, oldVersionBytes, uploadBytes }) =>
  Number(sizeBytes) + Number(oldVersionBytes) + Number(uploadBytes);

/** @param {{bucket: Message}} props */
export function BucketUsage({ bucket }) {
  return h(
    "div",
    { class: "usage" },
    size(storedBytes(bucket)),
    bucket.quotaBytes > 0 && [
      h(Muted, null, ` of ${size(bucket.quotaBytes)}`),
      h(Meter, { fraction: storedBytes(bucket) / bucket.quotaBytes, label: "Quota use" }),
    ],
  );
}

/** @param {{bucket: Message}} props */
export function BucketBadges({ bucket: { versioning, objectLock, policyVersion } }) {
  return [
    versioning === "ENABLED" && h(Badge, { tone: "accent" }, "Versioned"),
    versioning === "SUSPENDED" && h(Badge, null, "Versioning suspended"),
    objectLock && h(Badge, null, "Object lock"),
    policyVersion > 0 && h(Badge, null, "Policy"),
  ];
}

/**
 * The breadcrumbs from the list of buckets to a folder.
 * @param {string} bucket
 * @param {string} folder
 * @returns {[string, string][]}
 */
export function trailTo(bucket, folder) {
  const segments = folder.split("/").slice(0, -1);
  const link = (depth) =>
    href("bucket", { name: bucket, folder: `${segments.slice(0, depth).join("/")}/` });
  return [
    ["Buckets", href("buckets")],
    [bucket, href("bucket", { name: bucket })],
    ...segments.map((segment, index) => [segment || "/", link(index + 1)]),
  ];
}
