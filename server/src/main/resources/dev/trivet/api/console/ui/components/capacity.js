import { h } from "preact";
import { plural, size } from "../lib/format.js";
import { Card, Muted } from "./basics.js";

/** @typedef {import("../lib/api.js").Message} Message */

/**
 * What takes the space, and what is left.
 * @param {{capacity: Message, space: Message, isSpread: boolean}} props a Capacity and a ClusterSpace
 */
export function Capacity({ capacity, space, isSpread }) {
  const part = (title, noun, field = noun) => ({
    title,
    kind: field,
    bytes: Number(capacity[`${field}Bytes`]),
    note: plural(capacity[`${field}Count`], noun),
  });
  const parts = [
    part("Volumes", "volume"),
    part("Buckets", "bucket"),
    part("Snapshots, estimated", "snapshot"),
    part("Trash", "volume", "trash"),
    Number(space.totalBytes) > 0 && {
      title: "Available",
      kind: "available",
      bytes: Number(space.availableBytes),
      note: isSpread ? `of ${size(space.totalBytes)}` : `of a ${size(space.totalBytes)} disk`,
    },
  ].filter(Boolean);
  const total = parts.reduce((sum, { bytes }) => sum + bytes, 0);
  const segment = ({ kind, bytes }) =>
    bytes > 0 && h("div", { class: kind, style: { flexBasis: `${(100 * bytes) / total}%` } });
  const tile = ({ title, kind, bytes, note }) =>
    h(
      "div",
      { class: kind },
      h("dt", null, title),
      h("dd", null, h("strong", null, size(bytes)), " ", h(Muted, null, note)),
    );
  return h(
    Card,
    {
      title: "Capacity",
      tools: h(
        Muted,
        null,
        isSpread ? "Three copies, spread over the nodes" : "Every node stores all of it",
      ),
    },
    h("div", { class: "capacity bar", "aria-hidden": true }, parts.map(segment)),
    h("dl", { class: "capacity facts tiles" }, parts.map(tile)),
  );
}
