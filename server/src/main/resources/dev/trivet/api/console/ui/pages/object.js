// One object: its details and versions.
import { h } from "preact";
import { Badge, Button, Card, Facts, Muted, Name, PageHeader, Time } from "../components/basics.js";
import { downloads } from "../components/download.js";
import { Empty, whenLoaded } from "../components/states.js";
import { actionsColumn, RowButton, Table } from "../components/table.js";
import { call } from "../lib/api.js";
import { toHex } from "../lib/bytes.js";
import { count, plural, size, utcTime } from "../lib/format.js";
import { useLoad, usePages } from "../lib/load.js";
import { href } from "../lib/router.js";
import { trailTo, useBucket } from "./bucket-parts.js";
import {
  deleteEntries,
  deleteVersions,
  downloadLink,
  restoreVersion,
  versionIdOf,
} from "./object-actions.js";
import { previewOf } from "./preview.js";
import { Links, shareObject } from "./share.js";

/** @typedef {import("../lib/api.js").Message} Message */

const VERSIONS_PER_PAGE = 20;
const ABSENT_CODES = ["OBJECT_NOT_FOUND", "VERSION_NOT_FOUND", "VERSION_IS_DELETE_MARKER"];

/** @param {{params: import("../lib/router.js").Params, overview: Message}} props */
export function ObjectPage({ params: { name: bucket = "", key = "", version }, overview }) {
  const details = useBucket(bucket).data;
  const loaded = useLoad(() => head(bucket, key, version), [bucket, key, version]);
  const folder = key.slice(0, key.lastIndexOf("/") + 1);
  const name = key.slice(folder.length) || key;
  const isVersioned = details && details.bucket.versioning !== "UNVERSIONED";
  const preview = loaded.data && previewOf(name, loaded.data, downloadLink(bucket, key, version));
  const absent = {
    icon: "file",
    title: version ? "There is no such version" : "This object does not exist",
    text: isVersioned && "Any versions that are left are listed below, and can be restored.",
  };
  return [
    h(
      PageHeader,
      { title: name, trail: trailTo(bucket, folder) },
      loaded.data && [
        version &&
          h(Button, { label: "Current version", href: href("object", { name: bucket, key }) }),
        preview && h(Button, { label: "Preview", icon: "file", onClick: preview }),
        !version && [
          h(Button, {
            label: "Share",
            icon: "link",
            onClick: () => shareObject(bucket, key, overview),
          }),
          details?.mayWrite &&
            h(Button, {
              label: "Delete",
              icon: "trash",
              onClick: () => deleteEntries(bucket, [{ key, name, manifest: loaded.data }]),
            }),
        ],
        h(Button, {
          label: "Download",
          kind: "primary",
          ...downloads(name, () => downloadLink(bucket, key, version)),
        }),
      ],
    ),
    h(
      Card,
      { title: version ? `Version ${version}` : "Details" },
      whenLoaded(loaded, (manifest) =>
        manifest
          ? h(Facts, { kind: "list", items: factsOf(key, manifest, isVersioned) })
          : h(Empty, absent),
      ),
    ),
    h(Links, { bucket, objectKey: key, now: Number(overview.status.clockMillis) }),
    isVersioned && h(Versions, { details, objectKey: key, name }),
  ];
}

/**
 * Null if the object or version does not exist.
 * @param {string} bucket
 * @param {string} key
 * @param {string} [versionId]
 */
function head(bucket, key, versionId) {
  return call("Objects/Head", { bucket, key, versionId }).catch((error) =>
    ABSENT_CODES.includes(error.code) ? null : Promise.reject(error),
  );
}

/**
 * @param {string} key
 * @param {Message} manifest
 * @param {boolean} isVersioned
 */
function factsOf(key, manifest, isVersioned) {
  const { sizeBytes, contentType, etag, sha256, checksum, retention, partCount } = manifest;
  const mono = (text) => h("span", { class: "mono" }, h(Name, { text }));
  const pairs = (label, map) => {
    const lines = Object.entries(map).map(([name, text]) =>
      h("div", null, h(Muted, null, h(Name, { text: name }), ": "), h(Name, { text })),
    );
    return lines.length > 0 && [label, lines];
  };
  return [
    ["Key", h(Name, { text: key })],
    [
      "Size",
      [size(sizeBytes), sizeBytes >= 1024 && h(Muted, null, ` (${plural(sizeBytes, "byte")})`)],
    ],
    ["Content type", contentType ? h(Name, { text: contentType }) : h(Muted, null, "None")],
    ["Modified", utcTime(manifest.modifiedMillis)],
    isVersioned && ["Version", mono(versionIdOf(manifest))],
    etag && ["ETag", mono(etag)],
    sha256 && ["SHA-256", mono(toHex(sha256))],
    checksum?.value && [
      `${checksum.algorithm} checksum`,
      mono(checksum.value + (checksum.isComposite ? `-${partCount}` : "")),
    ],
    partCount > 0 && ["Parts", count(partCount)],
    retention?.untilMillis > 0 && [
      "Retention",
      `Until ${utcTime(retention.untilMillis)}, in ${retention.mode.toLowerCase()} mode`,
    ],
    manifest.legalHold && ["Legal hold", "On"],
    pairs("Tags", manifest.tags),
    pairs("Metadata", manifest.metadata),
    pairs("Headers", manifest.headers),
  ];
}

/** @param {{details: Message, objectKey: string, name: string}} props */
function Versions({ details: { bucket: record, mayWrite }, objectKey: key, name }) {
  const bucket = record.name;
  const rows = usePages((afterId) => listVersions(bucket, key, afterId), [bucket, key]);
  const idOf = ({ manifest }) => versionIdOf(manifest);
  const actions = (row) => [
    !row.manifest.isDeleteMarker && [
      h(RowButton, {
        label: "Download",
        description: `Download version ${idOf(row)}`,
        ...downloads(name, () => downloadLink(bucket, key, idOf(row))),
      }),
      mayWrite &&
        !row.isLatest &&
        h(RowButton, {
          label: "Restore",
          description: `Restore version ${idOf(row)}`,
          icon: "undo",
          onClick: () => restoreVersion(bucket, row, name),
        }),
    ],
    mayWrite &&
      h(RowButton, {
        label: "Delete",
        description: `Delete version ${idOf(row)}`,
        icon: "trash",
        onClick: () => deleteVersions(bucket, [row], name),
      }),
  ];
  const columns = [
    {
      title: "Version",
      cell: (row) => [
        h(
          row.manifest.isDeleteMarker ? "span" : "a",
          {
            class: "mono name",
            href: row.manifest.isDeleteMarker
              ? undefined
              : href("object", { name: bucket, key, version: idOf(row) }),
          },
          idOf(row),
        ),
        row.manifest.isDeleteMarker
          ? h(Badge, null, "Delete marker")
          : row.isLatest && h(Badge, { tone: "ok" }, "Current"),
        h(
          "div",
          { class: "muted phone-only" },
          h(Time, { millis: row.manifest.modifiedMillis }),
          !row.manifest.isDeleteMarker && `, ${size(row.manifest.sizeBytes)}`,
        ),
      ],
    },
    {
      title: "Size",
      kind: "number optional",
      cell: ({ manifest }) => !manifest.isDeleteMarker && size(manifest.sizeBytes),
    },
    {
      title: "Written",
      kind: "optional",
      cell: ({ manifest }) => h(Time, { millis: manifest.modifiedMillis }),
    },
    actionsColumn(actions),
  ];
  const selectable = {
    nameOf: (row) => `version ${idOf(row)}`,
    idOf: ({ manifest }) => manifest.version,
    actions: (selected) =>
      h(Button, {
        label: "Delete selected",
        icon: "trash",
        onClick: () => deleteVersions(bucket, selected, name),
      }),
  };
  return h(
    Card,
    { title: "Versions" },
    h(Table, {
      rows,
      columns,
      selectable: mayWrite ? selectable : undefined,
      empty: { icon: "history", title: "No versions" },
    }),
  );
}

/**
 * One page of a key's versions, newest first. They come before those of longer keys.
 * @param {string} bucket
 * @param {string} key
 * @param {string} [afterId]
 */
async function listVersions(bucket, key, afterId) {
  const { objects } = await call("Objects/ListVersions", {
    bucket,
    prefix: key,
    afterKey: afterId && key,
    afterId,
    limit: VERSIONS_PER_PAGE + 1,
  });
  const own = objects.filter((each) => each.key === key);
  const rows = own.slice(0, VERSIONS_PER_PAGE);
  return { rows, next: own.length > rows.length && versionIdOf(rows.at(-1).manifest) };
}
