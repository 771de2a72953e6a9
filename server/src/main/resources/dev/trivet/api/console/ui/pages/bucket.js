// The objects of one bucket, with slashes in their keys as folders.
import { h } from "preact";
import {
  Badge,
  Button,
  Card,
  Entry,
  IconButton,
  PageHeader,
  Search,
  Time,
} from "../components/basics.js";
import { downloads } from "../components/download.js";
import { NO_MATCH } from "../components/states.js";
import { actionsColumn, Table, useSort } from "../components/table.js";
import { toastError } from "../components/toasts.js";
import { call } from "../lib/api.js";
import { count, plural, size } from "../lib/format.js";
import { PAGE_SIZE, useLoad, useLocalPages, usePages } from "../lib/load.js";
import { href, replaceParams } from "../lib/router.js";
import { BucketBadges, storedBytes, trailTo, useBucket } from "./bucket-parts.js";
import { createFolder, deleteEntries, downloadLink, restoreEntries } from "./object-actions.js";
import { shareObject } from "./share.js";
import { UploadButton, Uploads } from "./uploads.js";

/** @typedef {import("../lib/api.js").Message} Message */
/** @typedef {{bucket: string, folder: string, filter: string, withDeleted: boolean}} Query */

/** The server lists only by name. For any other order, the browser sorts this many rows. */
const MAX_SORTED_ROWS = 5_000;
const SORTED_POLL_MILLIS = 30_000;
const MAX_CALLS_PER_LISTING = 20;

/** @param {{params: import("../lib/router.js").Params, overview: Message}} props */
export function BucketPage({ params, overview }) {
  const { name: bucket = "", folder = "", filter = "", deleted } = params;
  const { bucket: record, mayWrite } = useBucket(bucket).data ?? {};
  const mayRestore = ({ isFolder, isDeleted }) => Boolean(deleted) && (isFolder || isDeleted);
  const actions = (row) => [
    !row.isFolder &&
      !row.isDeleted && [
        h(IconButton, {
          label: `Download ${row.name}`,
          ...downloads(row.name, () => downloadLink(bucket, row.key)),
        }),
        h(IconButton, {
          label: `Share ${row.name}`,
          icon: "link",
          onClick: () => shareObject(bucket, row.key, overview),
        }),
      ],
    mayWrite &&
      mayRestore(row) &&
      h(IconButton, {
        label: row.isDeleted ? `Restore ${row.name}` : `Restore what was deleted in ${row.name}`,
        icon: "undo",
        onClick: () => restoreEntries(bucket, [row]).catch(toastError),
      }),
    mayWrite &&
      h(IconButton, {
        label: `Delete ${row.name}`,
        icon: "trash",
        onClick: () => deleteEntries(bucket, [row]),
      }),
  ];
  const columns = [
    {
      title: "Name",
      sortBy: ({ name }) => name,
      cell: ({ key, name, isFolder, isDeleted }) => [
        h(Entry, {
          text: name,
          icon: isFolder ? "folder" : "file",
          href: isFolder
            ? href("bucket", { name: bucket, folder: key, deleted })
            : href("object", { name: bucket, key }),
        }),
        isDeleted && h(Badge, null, "Deleted"),
      ],
    },
    {
      title: "Size",
      kind: "number",
      sortBy: ({ manifest }) => Number(manifest?.sizeBytes ?? -1),
      cell: ({ manifest, isDeleted }) => manifest && !isDeleted && size(manifest.sizeBytes),
    },
    {
      title: "Modified",
      kind: "optional",
      sortBy: ({ manifest }) => Number(manifest?.modifiedMillis ?? -1),
      cell: ({ manifest }) => manifest && h(Time, { millis: manifest.modifiedMillis }),
    },
    actionsColumn(actions),
  ];
  const sort = useSort(columns);
  const { rows, sortedCount } = useEntries(
    { bucket, folder, filter, withDeleted: !!deleted },
    sort,
  );
  const trail = trailTo(bucket, folder);
  return [
    h(
      PageHeader,
      { title: trail.at(-1)[0], trail: trail.slice(0, -1), note: !folder && summaryOf(record) },
      record &&
        h(Button, {
          label: "Settings",
          icon: "settings",
          href: href("bucket-settings", { name: bucket }),
        }),
      mayWrite && [
        h(Button, {
          label: "New folder",
          icon: "folder",
          onClick: () => createFolder(bucket, folder),
        }),
        h(UploadButton, { bucket, folder }),
      ],
    ),
    h(Uploads),
    h(
      Card,
      {
        tools: [
          h(Search, {
            label: "Names that start with",
            value: filter,
            onChange: (text) => replaceParams({ filter: text }),
          }),
          record &&
            record.versioning !== "UNVERSIONED" &&
            h(Button, {
              label: "Show deleted",
              icon: "eye",
              "aria-pressed": Boolean(deleted),
              onClick: () => replaceParams({ deleted: deleted ? "" : "1" }),
            }),
        ],
      },
      sortedCount &&
        h(
          "p",
          { class: "notice warning" },
          `Only the first ${count(sortedCount)} names are sorted. Search by prefix to reach the others.`,
        ),
      h(Table, {
        rows,
        columns,
        sort,
        selectable: mayWrite
          ? {
              nameOf: ({ name }) => name,
              idOf: ({ key, manifest }) => `${bucket}/${manifest?.version}/${key}`,
              actions: (selected) => [
                selected.some(mayRestore) &&
                  h(Button, {
                    label: "Restore selected",
                    icon: "undo",
                    onClick: () =>
                      restoreEntries(bucket, selected.filter(mayRestore)).catch(toastError),
                  }),
                h(Button, {
                  label: "Delete selected",
                  icon: "trash",
                  onClick: () => deleteEntries(bucket, selected),
                }),
              ],
            }
          : undefined,
        empty: filter
          ? NO_MATCH
          : {
              icon: folder ? "folder" : "bucket",
              title: "No objects",
              text: "Upload files here or with an S3 client.",
            },
      }),
    ),
  ];
}

/** @param {Message} [bucket] */
function summaryOf(bucket) {
  const quota = bucket?.quotaBytes > 0 ? ` of ${size(bucket.quotaBytes)}` : "";
  return (
    bucket &&
    h(
      "span",
      { class: "tools" },
      `${plural(bucket.objectCount, "object")}, ${size(storedBytes(bucket))}${quota} used`,
      h(BucketBadges, { bucket }),
    )
  );
}

/**
 * The rows to show. sortedCount is set if a sorted list lacks some of the folder's entries.
 * @param {Query} query
 * @param {import("../components/table.js").Sort<Message>} sort
 */
function useEntries(query, sort) {
  const isSorted = sort.title !== undefined && (sort.title !== "Name" || sort.isReversed);
  const inputs = [...Object.values(query), isSorted];
  const paged = usePages(
    async (afterKey) => (isSorted ? {} : listEntries(query, PAGE_SIZE, afterKey)),
    inputs,
  );
  const { data, error } = useLoad(
    async () => (isSorted ? listEntries(query, MAX_SORTED_ROWS) : {}),
    inputs,
    SORTED_POLL_MILLIS,
  );
  const sorted = useLocalPages(sort.apply({ data: data?.rows, error }), { scope: inputs });
  return {
    rows: isSorted ? sorted : paged,
    sortedCount: data?.next ? data.rows.length : undefined,
  };
}

/**
 * Up to this many folders and objects, and the key after which more follow.
 * @param {Query} query
 * @param {number} limit
 * @param {string} [afterKey]
 */
async function listEntries({ bucket, folder, filter, withDeleted }, limit, afterKey) {
  const nameOf = (key) => key.slice(folder.length) || key;
  const isOwnMarker = ({ key, manifest }) => key === folder && Number(manifest.sizeBytes) === 0;
  const folders = [];
  const objects = [];
  let next = afterKey;
  let calls = 0;
  do {
    // Without afterId, the next call skips the remaining old versions of the last key.
    const page = await call(withDeleted ? "Objects/ListVersions" : "Objects/ListObjects", {
      bucket,
      prefix: folder + filter,
      delimiter: "/",
      afterKey: next,
      limit: limit - folders.length - objects.length,
    });
    folders.push(...page.commonPrefixes.map((key) => ({ key, name: nameOf(key), isFolder: true })));
    objects.push(
      ...page.objects
        .filter((each) => !isOwnMarker(each) && (!withDeleted || each.isLatest))
        .map(({ key, manifest: { sizeBytes, modifiedMillis, version, isDeleteMarker } }) => ({
          key,
          name: nameOf(key),
          manifest: { sizeBytes, modifiedMillis, version },
          isDeleted: isDeleteMarker,
        })),
    );
    next = page.more ? page.nextKey : undefined;
  } while (next && folders.length + objects.length < limit && ++calls < MAX_CALLS_PER_LISTING);
  const marked = withDeleted ? await markDeleted(bucket, folders) : folders;
  return { rows: [...marked, ...objects], next };
}

/**
 * A folder is deleted if a listing of the current objects lacks it.
 * @param {string} bucket
 * @param {Message[]} folders of one parent, in the order of a listing
 */
async function markDeleted(bucket, folders) {
  const isDeleted = async ({ key }) => {
    const { objects, more } = await call("Objects/ListObjects", { bucket, prefix: key, limit: 1 });
    return objects.length === 0 && !more;
  };
  // One call for each, so a long sorted list has the mark only for its first names.
  const marks = await Promise.all(folders.slice(0, PAGE_SIZE).map(isDeleted));
  return folders.map((folder, index) => ({ ...folder, isDeleted: marks[index] }));
}
